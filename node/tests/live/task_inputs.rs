//! Checks which inputs `task submit` sends, and which it refuses.

use std::fs;

use ganglion_runtime::calls::task_client::INPUT_BYTES;

use crate::support::api_commands::{home, ok, run_against};
use crate::support::run::Ganglion;
use crate::support::world::World;

fn accepting(bytes: usize) -> World {
    let bytes = u32::try_from(bytes).unwrap();
    World::changed(&[50], 1, |manifest| manifest.task.max_input_bytes = Some(bytes))
}

#[track_caller]
fn assert_refused(ganglion: &Ganglion, world: &World, args: &[&str], reason: &str) {
    let output = run_against(ganglion, world, &[&["task", "submit"], args].concat());
    assert_eq!((output.code, output.err.contains(reason)), (2, true), "{}", output.err);
}

#[test]
fn an_input_is_sent_up_to_the_limit_however_it_is_written() {
    let (world, ganglion) = (accepting(INPUT_BYTES), home(&[]));
    // With its brackets, this list has exactly the limit's size.
    let zeros = format!("10{}", ",0".repeat(INPUT_BYTES / 2 - 2));
    let spaced = zeros.replace(',', ", ");
    let short_numbers = format!("0{}", ", 1e9".repeat(INPUT_BYTES / 4 - 1));
    let escaped = format!(r#""{}""#, r"\u00e9".repeat(INPUT_BYTES / 2 - 2));
    for list in [&zeros, &spaced, &short_numbers, &escaped] {
        fs::write(ganglion.path("task.json"), format!("[{list}]\n")).unwrap();
        // A busy machine can need more than the default time to read so large an input.
        ok(&ganglion, &world, &["task", "submit", "--file", "task.json", "--timeout=10m"]);
    }

    fs::write(ganglion.path("task.json"), format!("[1{zeros}]")).unwrap();
    let reason = format!("the task has {} bytes", INPUT_BYTES + 1);
    assert_refused(&ganglion, &world, &["--file", "task.json"], &reason);
}

#[test]
fn an_input_above_the_subnets_own_limit_is_refused_for_its_size() {
    let (world, ganglion) = (accepting(1_000), home(&[]));
    fs::write(ganglion.path("large"), vec![0; INPUT_BYTES / 2]).unwrap();
    assert_refused(&ganglion, &world, &["--attach", "a=large"], "over the limit");
}

#[test]
fn attached_files_are_read_only_until_they_pass_the_limit() {
    let (world, ganglion) = (accepting(INPUT_BYTES), home(&[]));
    fs::write(ganglion.path("half"), vec![0; INPUT_BYTES / 2]).unwrap();
    ok(&ganglion, &world, &["task", "submit", "--attach", "a=half", "--timeout=10m"]);

    let args = ["--attach=a=half", "--attach=b=half", "--attach=c=missing"];
    assert_refused(&ganglion, &world, &args, "with half, the attached files have");
}

#[test]
fn texts_and_attached_fields_have_the_same_limit_of_depth() {
    let (world, ganglion) = (World::new(&[50], 1), home(&[]));
    fs::write(ganglion.path("small"), "a").unwrap();
    let text = |depth| format!("--input={}{}", "[".repeat(depth), "]".repeat(depth));
    let field = |depth| format!("--attach={}=small", vec!["a"; depth].join("."));

    for flag in [text(127), field(127)] {
        ok(&ganglion, &world, &["task", "submit", &flag]);
    }
    for flag in [text(128), field(128), text(60_000), field(60_000)] {
        assert_refused(&ganglion, &world, &[&flag], "more than 127 levels deep");
    }
}

#[test]
fn the_deepest_answer_that_a_miner_may_send_is_shown() {
    let world = World::new(&[50], 1);
    let output = run_against(&home(&[]), &world, &["task", "submit", "--input=\"deep\""]);
    assert_eq!((output.code, output.out.matches('[').count()), (0, 127), "{output:?}");
}

#[test]
fn save_names_the_formats_when_it_finds_no_file() {
    let (world, ganglion) = (World::new(&[50], 1), home(&[]));
    let output = run_against(&ganglion, &world, &["task", "submit", "--input=1", "--save=out"]);
    assert!(output.err.contains("GIF") && output.err.contains("MP3"), "{output:?}");
}
