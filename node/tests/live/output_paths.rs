//! Commands write through the links and into the pipes that users name.

use std::fs;
use std::os::unix::fs::symlink;

use crate::backup_checks::node_with;

#[test]
#[cfg(target_os = "linux")]
fn a_link_a_pipe_and_standard_output_get_all_of_the_file_and_no_report() {
    use std::os::unix::fs::FileTypeExt as _;
    use std::process::Command;

    let (home, ..) = node_with(2);
    symlink("target", home.path("link")).unwrap();
    symlink("/proc/self/fd/1", home.path("stdout")).unwrap();
    assert!(Command::new("mkfifo").arg(home.path("pipe")).status().unwrap().success());

    for command in [
        "backup --node h3",
        "db export --node h3",
        "snapshot export --node h3",
        "subnet new --name n --genesis-time 2100-01-01T00:00:00Z",
    ] {
        let run = |out: &str| {
            let output = Command::new(env!("CARGO_BIN_EXE_ganglion"))
                .args(format!("{command} --home home --json --out {out}").split(' '))
                .current_dir(home.path(""))
                .output()
                .unwrap();
            assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
            output.stdout
        };
        run("link --force");
        let expected = fs::read(home.path("target")).unwrap();
        assert_eq!(run("stdout").len(), expected.len(), "{command}");

        let pipe = home.path("pipe");
        let reader = std::thread::spawn(|| fs::read(pipe).unwrap());
        run("pipe");
        assert!(home.path("pipe").metadata().unwrap().file_type().is_fifo());
        assert_eq!(reader.join().unwrap().len(), expected.len(), "{command}");
    }
}

#[test]
fn changed_settings_keep_their_link_and_comments() {
    let (home, dir, _) = node_with(1);
    let text = "# Mine.\nmanifest = 'subnet.toml'\nhotkey = 'h3' # Rotated yearly.\n\
        archive = true\n# worker = \"...\"\nworker_command = [\n  'true', # For now.\n]\n";
    let target = home.file("mine.toml", text, 0o644);
    fs::remove_file(dir.join("node.toml")).unwrap();
    symlink(&target, dir.join("node.toml")).unwrap();

    home.ok(&["keys", "use", "h4", "--node", "h3"]);
    assert_eq!(fs::read_to_string(&target).unwrap(), text.replace("'h3'", "\"h4\""));

    home.ok(&["init", "--force", "--node", "h3", "--manifest", "s.toml", "--worker", "digits-knn"]);
    let text = fs::read_to_string(&target).unwrap();
    let expected = "\nworker = \"digits-knn\"\n# worker_command = [\n#   'true', # For now.\n";
    assert!(text.contains(expected), "{text}");
}
