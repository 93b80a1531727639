use ganglion_types::extensions::Rules;
use ganglion_types::manifest::ManifestExtensions;
use ganglion_types::{Hyperparameters, PayoutRules, TaskSpec};

use super::*;

/// Returns a competition with the default margin and hold, 32 tasks a round and a time limit of 5 s.
fn manifest() -> Manifest {
    let mut table = Competition::DEFAULT;
    table.time_limit_ms = 5_000;
    let mut hyperparameters = Hyperparameters::default();
    hyperparameters.extensions.rules = Rules::LATEST;
    hyperparameters.extensions.payout = Some(PayoutRules::LEADER);
    hyperparameters.extensions.competition = Some(table);

    let task = TaskSpec { batch_size: 32, score_power: 2, ..TaskSpec::default() };
    let (epoch_ms, phases) = derive_schedule(Some(table.round_ms()), None, &task).unwrap();
    Manifest {
        name: "test".into(),
        salt: [0; 16],
        genesis_time: 0,
        epoch_ms,
        phases,
        task,
        hyperparameters,
        participants: Vec::new(),
        accounts: Vec::new(),
        owner: None,
        parent: None,
        extensions: ManifestExtensions::default(),
        registry: None,
    }
}

/// Returns the measurements of a submission that loads in 300 ms.
fn measured(deviation: Option<f64>, answering_ms: u64) -> Measured {
    let [loading, answering, limit] = [300, answering_ms, 5_000].map(Duration::from_millis);
    Measured {
        best: "better".into(),
        score: 0.6,
        bytes: 2_048,
        times: vec![TimeUse { setting: "time_limit", used: loading + answering, limit, loading }],
        rival: Some("baseline".into()),
        tasks: 96,
        deviation,
    }
}

fn report(measured: Measured) -> Value {
    Forecast::new(measured, &manifest()).json()
}

#[test]
fn a_small_gain_takes_longer_and_a_larger_batch_that_fits_shortens_it() {
    let report = report(measured(Some(0.25), 100));
    let epochs = |time: &Value| time["epochs"].as_u64().unwrap();
    let small = epochs(&report["small"]["time"]);
    assert!((48..small).contains(&epochs(&report["clear"]["time"])), "{report}");

    let larger = &report["larger_batch"];
    assert!(larger["helps"] == true && epochs(&larger["small"]) < small, "{report}");
    assert_eq!((&larger["batch_size"], &larger["time_ms"]), (&json!(128), &json!(700.0)));
    assert_eq!(larger["epoch_ms"], report["epoch_ms"]);
}

#[test]
fn a_larger_batch_that_needs_longer_epochs_is_not_recommended_without_noise() {
    let report = report(measured(Some(0.001), 2_000));
    let larger = &report["larger_batch"];
    assert!(larger["epoch_ms"].as_u64() > report["epoch_ms"].as_u64(), "{report}");
    assert_eq!(larger["needed_limits_ms"], json!({"time_limit": 25_000.0}));
    assert!(report["text"].as_str().unwrap().contains("would not help"), "{report}");
}

#[test]
fn no_time_is_invented_for_too_few_tasks_or_a_perfect_score() {
    let unknown = report(Measured { tasks: 12, ..measured(None, 100) });
    assert!(unknown["small"].is_null() && unknown["larger_batch"].is_null(), "{unknown}");
    assert!(unknown["text"].as_str().unwrap().contains("only 12 distinct tasks"), "{unknown}");

    let perfect = report(Measured { score: 1.0, ..measured(Some(0.1), 100) });
    assert!(perfect["text"].as_str().unwrap().starts_with("Never"), "{perfect}");
}

#[test]
fn no_batch_is_suggested_that_a_manifest_would_refuse() {
    let larger = |batch_size| {
        let mut manifest = manifest();
        manifest.task.batch_size = batch_size;
        manifest.task.max_input_bytes = Some(2 << 20);
        Forecast::new(measured(Some(0.2), 100), &manifest).json()["larger_batch"]["batch_size"]
            .take()
    };
    assert_eq!([larger(256), larger(512)], [json!(512), Value::Null]);
}

#[test]
fn a_large_model_also_waits_for_its_transfer() {
    let epochs = |bytes| {
        let report = report(Measured { bytes, ..measured(Some(0.01), 100) });
        report["clear"]["time"]["epochs"].as_u64().unwrap()
    };
    assert_eq!(epochs(Competition::DEFAULT.max_bytes), epochs(2_048) + 8);
}
