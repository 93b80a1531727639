use super::redact::redact_command;
use super::*;

const ADDRESS: &str = "5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpu";

/// Returns letters and digits that look random, and open nothing.
fn invented(length: usize) -> String {
    "q7Rk2VbN9xT4mZc8Lw3HsJ6dPy5GfA1e".chars().cycle().take(length).collect()
}

fn hex(length: usize) -> String {
    "9f3a7c1e5b8d2046".chars().cycle().take(length).collect()
}

fn words(line: &str) -> Vec<String> {
    line.split(' ').map(String::from).collect()
}

fn tokens() -> Vec<String> {
    vec![
        format!("sk-proj-{}", invented(150)),
        format!("sk-ant-api03-{}AA", invented(93)),
        format!("sk-or-v1-{}", hex(64)),
        format!("AIza{}", invented(35)),
        format!("ghp_{}", invented(36)),
        format!("github_pat_{}_{}", invented(22), invented(59)),
        format!("hf_{}", "aBcD".repeat(9).split_off(2)),
        format!("gsk_{}", invented(52)),
        format!("glpat-{}", invented(20)),
        format!("gk-{}", hex(48)),
    ]
}

#[test]
fn a_token_is_found_in_any_text_and_hidden_in_any_command() {
    for token in tokens() {
        for before in ["x = '", r#"{"log": "done\n"#, "${KEY:-", "token-", r"C:\"] {
            let text = format!("{before}{token}");
            assert_eq!(
                find(&text, Content::Data).map(|(_, kind)| kind),
                Some(Kind::Token),
                "{text}"
            );
        }
        assert_eq!(redact_command(&words(&format!("m --judge {token}"))), words("m --judge ***"));
    }
}

#[test]
fn source_also_has_values_urls_and_phrases() {
    let value = invented(24);
    let phrase = bip39::Mnemonic::from_entropy(b"an invented seed").unwrap();
    for (text, kind) in [
        (format!("AWS_SECRET_ACCESS_KEY = \"{}\"", invented(40)), Kind::Value),
        (format!("client = Judge(api_key='{}')", hex(32)), Kind::Value),
        (format!("os.environ[\"JUDGE_TOKEN\"] = \"{value}\""), Kind::Value),
        (format!("apiKey: {value}"), Kind::Value),
        (format!("login(token=\"{value}\")"), Kind::Value),
        (format!("WANDB_KEY=\"{}\"", hex(40)), Kind::Value),
        (format!("{{\"clientSecret\":\"{value}\"}}"), Kind::Value),
        (format!("os.getenv('judge_api_key', '{value}')"), Kind::Value),
        (format!("ENV JUDGE_TOKEN {value}"), Kind::Value),
        (format!("?AWSAccessKeyId=AKIA{}", invented(16).to_uppercase()), Kind::Token),
        (concat!("-----BEGIN RSA PRIVATE", "\n KEY----- is a header").into(), Kind::PrivateKey),
        (format!("validator = \"python3 v.py --api-key {value}\""), Kind::Value),
        (format!("miner = ['m', '--token', '{value}']"), Kind::Value),
        (format!("headers = {{'Authorization': 'Bearer {value}'}}"), Kind::Value),
        (format!("--extra-index-url https://index.test/{value}/team/simple"), Kind::Url),
        ("DB = 'postgres://team:winter2031@db.test/labels'".into(), Kind::Url),
        (format!("get('https://judge.test/score?key={value}')"), Kind::Url),
        (format!("# my secret phrase {phrase}"), Kind::Phrase),
    ] {
        assert_eq!(find(&text, Content::Source).map(|(_, kind)| kind), Some(kind), "{text}");
        assert_eq!(find(&text, Content::Data), None, "{text}");
    }
}

#[test]
fn ordinary_code_and_data_have_none() {
    let digest = hex(64);
    let list = bip39::Language::English.word_list().join(" ");
    for text in [
        "api_key = os.environ['OPENAI_API_KEY']; token = tokenizer.eos_token_id_v2",
        "secret = sha256_of_task_v2; isinstance(auth, _BedrockSigV4Auth)",
        "The secret argon2id0sha256x hash; \"google-auth\": \"1.0.0-beta.2a3b4c5\"",
        "example.org/auth v0.0.0-20230101000000-a1b2c3d4e5f6 h1:",
        &format!("PRIZE_TOKEN = '0x{}'; ACCOUNT_KEY = '{ADDRESS}'", hex(40)),
        &format!(r#"{{"secret": "{digest}", "sample_token": "{}"}}"#, hex(32)),
        "password = readPasswordFromTheKeyRing(name)",
        "python3 v.py --api-key $JUDGE_KEY --token YOUR_TOKEN_GOES_HERE_1",
        "git clone https://user:password@example.org/a; https://user:${TOKEN}@index.test",
        concat!(
            "sk-learn-compatible-estimators-2024 AKIA",
            "IOSFODNN7EXAMPLE ASIAKLMNPQRSTVWYACDE"
        ),
        r#"{"eos_token": "<|endoftext|>", "sk-": 1917, "secret": 21078, "PRIVATE": 9}"#,
        &format!("hf_{} sk-{}", "x".repeat(34), "X".repeat(48)),
        &format!(r#"{{"token": "{}", "key": "{digest}"}}"#, hex(32)),
        &format!("HOTKEY = '{ADDRESS}'; PUBLIC_KEY = '{digest}'; CACHE_KEY = '{digest}'"),
        &format!("ganglion join ganglion:{digest}@/dns4/a.test/tcp/7800/p2p/{}", invented(52)),
        &format!("a==1 --hash=sha256:{digest}\n-i https://wheels.test/{}/cu128", hex(40)),
        &format!("a @ https://files.test/{}/a-1.whl#sha256={digest}", hex(60)),
        &format!("iVBORw0KGgo+AIza{}/AKIA{}+", invented(35), invented(16).to_uppercase()),
        &list,
    ] {
        assert_eq!(find(text, Content::Source), None, "{text:.200}");
    }
}

#[test]
fn a_whole_private_key_is_found_even_in_data() {
    let text = format!(r#"{{"text": "-----BEGIN PRIVATE {}\n{}"}}"#, "KEY-----", invented(64));
    assert_eq!(find(&text, Content::Data).map(|(_, kind)| kind), Some(Kind::PrivateKey));
}

#[test]
fn a_command_keeps_its_addresses_and_digests() {
    let command = words(&format!("m --key {ADDRESS} --owner-key={ADDRESS} --model {}", hex(64)));
    assert_eq!(redact_command(&command), command);
}

#[test]
fn a_command_may_not_have_even_a_weak_password() {
    for (line, is_found) in [
        ("m --password winter2031", true),
        ("env JUDGE_TOKEN=winter2031 m", true),
        ("m --api-key EMPTY --key column_2031 --max-tokens 100000000", false),
    ] {
        assert_eq!(in_command(&words(line)), is_found, "{line}");
    }
}

#[test]
fn a_variable_is_judged_by_its_name_and_its_value() {
    for (name, value, is_found) in [
        ("HF_HUB_TOKEN", "a", true),
        ("https_proxy", "user:a@proxy.test:3128", true),
        ("PIP_INDEX_URL", "https://user:a@index.test/simple", true),
        ("PIP_INDEX_URL", "https://index.test/repository/pypi-proxy/simple", false),
        ("PATH", "/opt/python@3.12/bin", false),
    ] {
        assert_eq!(in_variable(name, value), is_found, "{name}={value}");
    }
}
