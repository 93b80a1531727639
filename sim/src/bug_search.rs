//! `--planted`: runs simulations with an injected bug until a checker detects it.

use std::process::ExitCode;
use std::time::Instant;

use ganglion_sim::injected::{
    Bug, Hunt, Seeds, choose, hunt, json, known_seeds, named, origin, show,
};

use crate::Arguments;

pub(crate) fn planted(arguments: &Arguments, name: &str) -> ExitCode {
    let bugs: Result<Vec<Bug>, &str> = match name {
        "list" => return list(),
        "all" => Ok(Bug::ALL.to_vec()),
        names => names.split(',').map(|name| named(name).ok_or(name)).collect(),
    };
    let bugs = match bugs {
        Ok(bugs) => bugs,
        Err(name) => {
            eprintln!("unknown bug {name}; --planted list names them");
            return ExitCode::from(2);
        }
    };
    if arguments.trace
        && let [bug] = bugs.as_slice()
    {
        choose(Some(*bug));
        return crate::trace(arguments);
    }
    // Silence the panic hook, since panics are reported as violations.
    std::panic::set_hook(Box::new(|_| {}));
    let seeds = Seeds { range: arguments.seeds(), known_first: arguments.known };
    let began = Instant::now();
    let mut hunts = Vec::with_capacity(bugs.len());
    for bug in bugs {
        let hunt = hunt(bug, &seeds, arguments.jobs());
        progress(&hunt, began);
        hunts.push(hunt);
        // Save after each bug, so that an interrupted search keeps its results.
        if let Some(path) = &arguments.save
            && let Err(error) = std::fs::write(path, known_seeds(&hunts))
        {
            eprintln!("cannot write {}: {error}", path.display());
            return ExitCode::from(2);
        }
    }
    println!("{}", if arguments.json { json(&hunts) } else { show(&hunts) });
    if hunts.iter().all(|hunt| hunt.found.is_some()) {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}

fn progress(hunt: &Hunt, began: Instant) {
    let name = hunt.bug.name();
    let seconds = began.elapsed().as_secs();
    match &hunt.found {
        Some((seed, violation)) => {
            eprintln!("{seconds:>5} s  {name}: seed {seed}, {} seeds: {violation}", hunt.seeds);
        }
        None => eprintln!("{seconds:>5} s  {name}: NOT FOUND in {} seeds", hunt.seeds),
    }
}

fn list() -> ExitCode {
    for &bug in Bug::ALL {
        println!("{:<24} {}", bug.name(), bug.what());
        println!("{:<24} {}; {}", "", origin(bug).place, origin(bug).source);
    }
    ExitCode::SUCCESS
}
