use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

use super::*;

#[test]
fn a_node_without_the_route_has_no_tracks() {
    for (status, is_old) in [(403, true), (404, true), (400, false)] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let client = Client::new(&listener.local_addr().unwrap().to_string()).unwrap();
        let server = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            assert!(BufReader::new(&stream).lines().any(|line| line.unwrap().is_empty()));
            let body = r#"{"code": "refused", "message": "no"}"#;
            let head = format!("HTTP/1.1 {status} No\r\ncontent-length: {}", body.len());
            write!(stream, "{head}\r\n\r\n{body}").unwrap();
        });

        assert_eq!(in_force(&client).ok(), is_old.then(Tracks::default), "{status}");
        server.join().unwrap();
    }
}

#[test]
fn a_projects_tracks_keep_the_subnets_order() {
    let table = |all: &[(&str, u32)]| {
        let track = |(name, share): &(&str, u32)| Track {
            name: (*name).into(),
            share: *share,
            ..Track::default()
        };
        Tracks(all.iter().map(track).collect())
    };
    let current = table(&[("a", 500_000), ("b", 500_000)]);
    let merged = of_project(&current, &table(&[("c", 300_000), ("b", 700_000)]));
    assert_eq!(merged, table(&[("a", 0), ("b", 700_000), ("c", 300_000)]));
    assert!(merged.follows(&current));
}
