//! `ganglion model download` against a server that breaks its connections.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::sync::{Arc, Mutex};

use sha2::{Digest as _, Sha256};

use crate::support::process::subnet_of_two;
use crate::support::run::Ganglion;

const FILE: &str = "GGUF, in three parts";

/// Starts the server. Returns its URL and the offsets at which the file is requested.
fn server() -> (String, Arc<Mutex<Vec<usize>>>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (url, offsets) =
        (format!("http://{}", listener.local_addr().unwrap()), Arc::<Mutex<Vec<usize>>>::default());
    let seen = Arc::clone(&offsets);
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
            let range = |line: &String| line.strip_circumfix("range: bytes=", '-')?.parse().ok();
            let from: usize = head.iter().find_map(range).unwrap_or(0);
            let (status, length, body) = match head[0].split(' ').nth(1).unwrap() {
                "/moved" => ("302 x\r\nlocation: /file", 0, ""),
                "/file" => {
                    seen.lock().unwrap().push(from);
                    (
                        if from == 0 { "200 x" } else { "206 x" },
                        FILE.len() - from,
                        &FILE[from..FILE.len().min(from + 8)],
                    )
                }
                "/other" => ("200 x", 4, "GGUF"),
                "/page" => ("200 x\r\ncontent-type: text/html; charset=utf-8", 3, "<p>"),
                "/ranged" => ("206 x", 4, "junk"),
                "/huge" => ("200 x", 1 << 60, ""),
                _ => ("404 x", 0, ""),
            };
            let _ = write!(
                stream,
                "HTTP/1.1 {status}\r\nconnection: close\r\ncontent-length: {length}\r\n\r\n{body}"
            );
        }
    });
    (url, offsets)
}

fn subnet(url: &str, prompt: &str) -> (Ganglion, String) {
    let (home, digest) = (Ganglion::new(), hex::encode(Sha256::digest(FILE)));
    subnet_of_two(&home, "10s");
    let line = format!(
        "subnet new --name t --task chat --participants v.toml --param model=../My$Model \
         --param weights_url={url}/moved --param weights_sha256={digest} --param"
    );
    home.ok(&line
        .split(' ')
        .chain([format!("system_prompt={prompt}").as_str()])
        .collect::<Vec<_>>());
    (home, digest)
}

const DOWNLOAD: [&str; 5] = ["model", "download", "t.toml", "--dir", "files"];

#[test]
fn download_resumes_and_prints_server_command() {
    let (url, offsets) = server();
    for (partial, expected) in [("GGUF", &[4, 12][..]), ("junk", &[4, 12, 0, 8, 16])] {
        let (home, digest) = subnet(&url, "Be brief.");
        assert!(
            home.ok(&["subnet", "show", "t.toml"]).contains(&format!("source     {url}/moved"))
        );
        std::fs::create_dir(home.path("files")).unwrap();
        home.file(&format!("files/my-model.{digest:.12}.partial"), partial, 0o644);
        assert!(home.ok(&DOWNLOAD).contains("/files/my-model.gguf --port 8080"));
        assert_eq!(std::fs::read_to_string(home.path("files/my-model.gguf")).unwrap(), FILE);
        assert_eq!(home.json(&[&DOWNLOAD[..], &["--ollama"]].concat())["downloaded"], false);
        let modelfile = std::fs::read_to_string(home.path("files/my-model.Modelfile")).unwrap();
        assert!(
            modelfile.contains("SYSTEM \"\"\"Be brief.\"\"\"\nPARAMETER min_p 0.05\n"),
            "{modelfile}"
        );
        assert_eq!(std::mem::take(&mut *offsets.lock().unwrap()), expected);
    }
}

#[test]
fn a_failed_download_leaves_nothing() {
    let (url, _) = server();
    let (home, _) = subnet(&url, "a\"\"\"\nFROM /etc/passwd");
    for (flag, code) in [
        (format!("--url={url}/other"), "model-digest"),
        (format!("--url={url}/huge"), "disk-full"),
        (format!("--url={url}/absent"), "model-download"),
        ("--url=file:///etc/passwd".into(), "model-source"),
        ("--ollama".into(), "model-source"),
    ] {
        let output = home.run(&[&DOWNLOAD[..], &[&flag, "--json"]].concat());
        assert!(output.code != 0 && output.err.contains(code), "{output:?}");
        assert!(!home.path("files").exists(), "{flag}");
    }
}

#[test]
fn a_wrong_url_keeps_an_earlier_download() {
    let (url, _) = server();
    let (home, digest) = subnet(&url, "Be brief.");
    std::fs::create_dir(home.path("files")).unwrap();
    let partial = format!("files/my-model.{digest:.12}.partial");
    home.file(&partial, &FILE[..9], 0o644);
    for (path, why, checks) in
        [("page", "web page", 0), ("other", "SHA-256", 1), ("ranged", "SHA-256", 2)]
    {
        let err = home.run(&[&DOWNLOAD[..], &[&format!("--url={url}/{path}")]].concat()).err;
        assert!(err.contains(why) && err.matches("checking the").count() == checks, "{err}");
        assert_eq!(std::fs::read_to_string(home.path(&partial)).unwrap(), FILE[..9]);
        assert_eq!(std::fs::read_dir(home.path("files")).unwrap().count(), 1);
    }
    home.ok(&DOWNLOAD);
    assert!(!home.run(&DOWNLOAD).err.contains("Getting"));
}

/// Starts a server that maps each request's head to a status with headers, and a body.
fn host(mut respond: impl FnMut(&str) -> (String, &'static str) + Send + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
            let (status, body) = respond(&head.join("\n"));
            let _ = write!(stream, "HTTP/1.1 {status}\r\nconnection: close\r\n\r\n{body}");
        }
    });
    url
}

#[test]
fn download_completes_with_short_aligned_ranges_and_a_rate_limit() {
    for size in ["20", "*"] {
        let mut is_limited = true;
        let url = host(move |head| {
            let range = head.lines().find_map(|line| line.strip_prefix("range: bytes="));
            let bounded = range.and_then(|text| text.split_once('-'));
            let Some((from, _)) = bounded.filter(|(_, to)| !to.is_empty()) else {
                return ("400 x".into(), "");
            };
            let start = from.parse::<usize>().unwrap() / 4 * 4;
            let end = FILE.len().min(start + 7);
            if std::mem::take(&mut is_limited) {
                ("429 x\r\nretry-after: 0".into(), "")
            } else if start == end {
                ("416 x".into(), "")
            } else {
                let last = end - 1;
                (format!("206 x\r\ncontent-range: bytes {start}-{last}/{size}"), &FILE[start..end])
            }
        });
        subnet(&url, "Be brief.").0.ok(&DOWNLOAD);
    }
}

#[test]
fn the_token_follows_redirects_only_within_the_hub() {
    let storage = host(|head| ("200 x".into(), if head.contains("Bearer") { "" } else { FILE }));
    let hub = host(move |head| {
        if head.starts_with("GET /moved") {
            ("307 x\r\nlocation: /renamed".into(), "")
        } else if head.contains("Bearer made-up") {
            (format!("302 x\r\nlocation: {storage}/file"), "")
        } else {
            ("401 x".into(), "")
        }
    });
    let (home, _) = subnet("https://huggingface.co", "Be brief.");
    let env = [("HF_ENDPOINT", hub.as_str()), ("HF_TOKEN", "made-up")];
    let output = home.run_with(&DOWNLOAD, &env, "");
    assert_eq!(output.code, 0, "{output:?}");
}

#[test]
fn a_long_rate_limit_a_refusing_proxy_and_a_split_model_are_named() {
    let url = host(|_| ("429 x\r\nretry-after: 7200".into(), ""));
    let (home, _) = subnet(&format!("{url}/m-00001-of-00002.gguf?from="), "Be brief.");
    let err = home.run(&DOWNLOAD).err;
    assert!(err.contains("command in 2h") && err.contains("model is split"), "{err}");
    let proxy = host(|_| ("407 x".into(), ""));
    let socks = proxy.replace("http", "socks5");
    let env = [("http_proxy", proxy.as_str()), ("all_proxy", socks.as_str()), ("no_proxy", ",")];
    let err = home.run_with(&DOWNLOAD, &env, "").err;
    assert!(err.contains("407 Proxy Authentication Required"), "{err}");
}

#[test]
fn a_proxy_forwards_plain_http_and_gets_its_password_after_a_redirect() {
    let proxy = host(|head| {
        if !head.contains("proxy-authorization: Basic bWU6cHc=") {
            ("407 x".into(), "")
        } else if head.starts_with("GET http://127.0.0.1:") && head.contains("/moved ") {
            ("302 x\r\nlocation: http://store.invalid/file".into(), "")
        } else if head.starts_with("GET http://store.invalid/file ") {
            ("200 x".into(), FILE)
        } else {
            ("403 x".into(), "")
        }
    });
    let (home, _) = subnet(&host(|_| ("404 x".into(), "")), "Be brief.");
    let proxy = proxy.replace("//", "//me:pw@");
    let download =
        |exempt| home.run_with(&DOWNLOAD, &[("http_proxy", &proxy), ("no_proxy", exempt)], "");

    let direct = download("127.0.0.0/8");
    assert!(direct.err.contains("404"), "{direct:?}");
    let proxied = download("example.com");
    assert_eq!(proxied.code, 0, "{proxied:?}");
}

#[test]
fn a_track_selects_its_own_model() {
    let (url, _) = server();
    let (home, digest) = (Ganglion::new(), hex::encode(Sha256::digest(FILE)));
    subnet_of_two(&home, "10s");
    let line = format!(
        "subnet new --name t --task chat --participants v.toml --rules 4 --track a=0.5 --track b=0.5 \
         --param weights_url={url}/moved --track-param b:model=Small --track-param b:weights_sha256={digest}"
    );
    home.ok(&line.split(' ').collect::<Vec<_>>());
    assert!(home.ok(&["subnet", "show", "t.toml"]).contains("model      Small\nof track   b"));

    let steps = home.ok(&[&DOWNLOAD[..], &["--track", "b"]].concat());
    assert!(steps.contains("small.gguf") && steps.contains("--track b --worker-url"), "{steps}");
    assert!(home.run(&DOWNLOAD).err.contains("no weights_sha256"));
    assert!(home.run(&[&DOWNLOAD[..], &["--track", "c"]].concat()).err.contains("no track"));
}
