use std::assert_matches;
use std::path::Path;

use ganglion_config::package::{Consent, allow};
use ganglion_types::submission::SubmissionIndex;

use super::*;
use crate::package::schedule::Upgrade;

pub(in crate::package) fn id(number: u8) -> PackageId {
    PackageId::of_index(&SubmissionIndex::new(1, vec![Digest::new([number; 32])]).unwrap())
}

/// A subnet that began with package 1, and has package 2 from epoch 10. Both are installed.
struct Case {
    consents: Consents,
    progress: BTreeMap<Digest, Progress>,
    trials: BTreeMap<u64, Trial>,
}

impl Case {
    fn new(given: &[Consent]) -> Self {
        let dir = tempfile::tempdir().unwrap();
        given.iter().for_each(|consent| allow(dir.path(), *consent).unwrap());
        let installed = |number| {
            let text = format!("confined = true\nvalidator = 'v{number}'\nminer = 'm{number}'");
            let project = Arc::new(Project::parse("ganglion.toml", &text).unwrap());
            let mut installed = Installed::default();
            installed.validator.clone_from(&project.validator);
            installed.miner.clone_from(&project.miner);
            let installed = Some(Arc::new(installed));
            (
                id(number).digest,
                Progress { project: Some(project), installed, ..Progress::default() },
            )
        };
        Self {
            consents: Consents::read(dir.path()).unwrap(),
            progress: [1, 2].map(installed).into(),
            trials: BTreeMap::new(),
        }
    }

    fn unconfine(&mut self, number: u8) {
        let progress = self.progress.get_mut(&id(number).digest).unwrap();
        Arc::make_mut(progress.project.as_mut().unwrap()).confined = false;
    }

    fn at<'a>(&'a self, epoch: u64, worker: Worker<'a>) -> PolicyInputs<'a> {
        let upgrade = Upgrade { package: id(2), revision: 7, from_epoch: 10, is_decided: true };
        let (current, upgrades) = if epoch < 10 { (1, vec![upgrade]) } else { (2, Vec::new()) };
        let (genesis, current) = (Some(id(1)), Some(id(current)));
        let former = (epoch >= 10).then_some((7, id(1)));
        let approved = Vec::from_iter((epoch < 10).then_some((7, id(2))));
        PolicyInputs {
            schedule: Schedule {
                epoch,
                epoch_ms: 60_000,
                genesis,
                current,
                former,
                approved,
                upgrades,
            },
            worker,
            hosts_leader: false,
            consents: &self.consents,
            progress: &self.progress,
            last_run: Some(id(1).digest),
            consented: &[],
            kept: &[],
            trials: &self.trials,
            can_confine: true,
            confines_all: false,
            data: &Data::None,
            rules: Hyperparameters::default(),
            is_testnet: false,
            worker_dir: Path::new("/worker"),
            node_flag: "",
        }
    }
}

fn runs(policy: &PolicyInputs<'_>) -> Option<String> {
    match policy.launch() {
        Launch::Run(program) => Some(program.command[0].clone()),
        _ => None,
    }
}

const VALIDATOR: Worker<'_> = Worker::Package(Role::Validator);
const MINER: Worker<'_> = Worker::Package(Role::Miner);

#[test]
fn with_consent_the_next_program_loads_early_and_takes_over_in_its_epoch() {
    let case = Case::new(&[Consent::All]);
    assert_eq!(runs(&case.at(9, VALIDATOR)).unwrap(), "v1");
    assert_eq!(runs(&case.at(10, VALIDATOR)).unwrap(), "v2");
    assert_eq!(case.at(6, VALIDATOR).preload(), None);
    assert_eq!(case.at(7, VALIDATOR).preload().unwrap().command, ["v2"]);
    let (_, text) = case.at(5, VALIDATOR).upgrade_pending().unwrap();
    assert!(text.contains("in epoch 10, in about 5m"), "{text}");
    assert_eq!(case.at(5, VALIDATOR).upgrade_needs_consent(), None);
}

#[test]
fn without_consent_a_validator_stops_and_a_miner_keeps_its_old_program() {
    let case = Case::new(&[Consent::Package(id(1).digest)]);
    let (before, after) = (case.at(9, VALIDATOR), case.at(10, VALIDATOR));
    assert!(!before.prepares(&id(2).digest) && before.preload().is_none());
    assert_eq!(before.upgrade_needs_consent().unwrap().0, Level::Warning);
    assert_eq!((runs(&after), after.upgrade_needs_consent().unwrap().0), (None, Level::Problem));
    assert_eq!(case.at(5, VALIDATOR).unconsented_from(), Some(10));
    assert_eq!(case.at(12, VALIDATOR).unconsented_from(), Some(12));
    assert_eq!(Case::new(&[Consent::All]).at(5, VALIDATOR).unconsented_from(), None);
    let miner = case.at(10, MINER);
    assert_eq!(runs(&miner).unwrap(), "m1");
    assert!(miner.upgrade_needs_consent().unwrap().1.starts_with("This miner runs outdated code"));
    assert_eq!(runs(&Case::new(&[]).at(10, MINER)), None);
}

#[test]
fn a_validator_whose_preparation_failed_does_not_fall_back() {
    let mut case = Case::new(&[Consent::All]);
    let failure = Some("pip failed:\n  noise\n  no such package".into());
    case.progress.insert(id(2).digest, Progress { failure, ..Progress::default() });
    assert_eq!(
        (runs(&case.at(10, VALIDATOR)), runs(&case.at(10, MINER))),
        (None, Some("m1".into()))
    );
    let (level, text) = case.at(9, VALIDATOR).package_failed().unwrap();
    assert!(level == Level::Warning && text.contains("pip failed: no such package"), "{text}");
}

#[test]
fn a_validators_own_worker_needs_the_digest_of_each_upgrade() {
    let command = vec!["own".to_owned()];
    let own = |is_validator| Worker::Own { command: &command, is_validator };
    let case = Case::new(&[Consent::All]);
    assert!(runs(&case.at(9, own(true))).is_some() && runs(&case.at(10, own(true))).is_none());
    assert!(case.at(9, own(true)).upgrade_needs_consent().is_some());
    assert!(!case.at(9, own(true)).prepares(&id(2).digest));
    assert_eq!(case.at(9, own(false)).launch(), case.at(10, own(false)).launch());
    assert_eq!(case.at(9, own(false)).upgrade_pending().unwrap().0, Level::Warning);
    let case = Case::new(&[Consent::Package(id(2).digest)]);
    assert!(runs(&case.at(10, own(true))).is_some());
    assert_ne!(case.at(9, own(true)).launch(), case.at(10, own(true)).launch(), "it is restarted");
}

#[test]
fn a_package_without_a_validator_needs_no_confirmation_and_raises_no_alarm_while_it_arrives() {
    let (command, mut case) = (vec!["own".to_owned()], Case::new(&[]));
    let own = Worker::Own { command: &command, is_validator: true };
    case.progress.clear();
    assert_matches!(case.at(10, own).launch(), Launch::Wait(_));
    assert_eq!(case.at(10, own).upgrade_needs_consent(), None);
    case.progress
        .insert(id(2).digest, Progress { project: Some(Arc::default()), ..Progress::default() });
    assert!(runs(&case.at(10, own)).is_some());
}

#[test]
fn consent_to_all_covers_no_new_package_that_runs_unconfined() {
    for is_named in [false, true] {
        let named = if is_named { id(2) } else { id(1) };
        let mut case = Case::new(&[Consent::All, Consent::Package(named.digest)]);
        case.unconfine(1);
        case.unconfine(2);
        assert_eq!(case.at(5, VALIDATOR).prepares(&id(2).digest), is_named);
        let notice = case.at(5, VALIDATOR).upgrade_needs_consent();
        assert_eq!(notice.is_some_and(|(_, text)| text.contains("runs unconfined")), !is_named);
        assert_eq!(runs(&case.at(10, VALIDATOR)).is_some(), is_named);
        assert_eq!(runs(&case.at(10, MINER)).unwrap(), if is_named { "m2" } else { "m1" });
        let confining = PolicyInputs { confines_all: true, ..case.at(10, VALIDATOR) };
        assert_eq!(runs(&confining).unwrap(), "v2");
    }

    let case = Case::new(&[Consent::All]);
    assert_eq!(runs(&PolicyInputs { can_confine: false, ..case.at(10, VALIDATOR) }), None);
}

#[test]
fn only_a_consenting_validator_plays_a_trial_and_a_failure_pages() {
    let first = Case::new(&[Consent::Package(id(1).digest)]);
    assert_eq!(first.at(5, VALIDATOR).due_trial(), None);

    let mut case = Case::new(&[Consent::All]);
    assert_eq!(case.at(5, MINER).due_trial(), None);
    assert_eq!(case.at(5, VALIDATOR).due_trial(), Some((7, id(2))));

    case.trials.insert(7, Trial::Skipped("no memory".into()));
    assert_eq!(case.at(5, VALIDATOR).package_failed().unwrap().0, Level::Info);
    case.trials.insert(7, Trial::Failed("KeyError".into()));
    assert_eq!(case.at(5, VALIDATOR).due_trial(), None);
    let (level, text) = case.at(5, VALIDATOR).package_failed().unwrap();
    assert!(level == Level::Warning && text.contains("KeyError"), "{text}");
    assert_eq!(runs(&case.at(10, VALIDATOR)).unwrap(), "v2");
    assert_eq!(case.at(10, VALIDATOR).package_failed(), None);
}

#[test]
fn an_unconfined_former_package_keeps_only_the_consent_that_it_had() {
    let mut case = Case::new(&[Consent::All]);
    case.unconfine(1);

    let newcomer = PolicyInputs { last_run: None, ..case.at(10, VALIDATOR) };
    assert!(!newcomer.prepares(&id(1).digest));
    let consented = [id(1).digest.to_hex()];
    assert!(PolicyInputs { consented: &consented, ..newcomer }.prepares(&id(1).digest));
}

#[test]
fn only_a_scorer_in_force_that_asks_for_the_test_set_gets_it() {
    let mut case = Case::new(&[Consent::All]);
    let project = Project::parse("ganglion.toml", "confined = true\npublic_data = 'p'").unwrap();
    case.progress.get_mut(&id(2).digest).unwrap().project = Some(Arc::new(project));
    let data =
        TestData { path: "/set".into(), links: None, key: Some([1; 32]), withholds_texts: true };
    let data = Data::Ready(data);
    let with = |epoch, role| PolicyInputs { data: &data, ..case.at(epoch, Worker::Package(role)) };
    let gets_it = |epoch, role| match with(epoch, role).launch() {
        Launch::Run(program) => program.data.is_some(),
        other => panic!("{other:?}"),
    };

    assert!(gets_it(10, Role::Validator));
    assert!(!gets_it(9, Role::Validator) && !gets_it(10, Role::Miner));
    let command = vec!["own".to_owned()];
    let worker = Worker::Own { command: &command, is_validator: true };
    let own = PolicyInputs { worker, ..with(9, Role::Validator) };
    assert_matches!(own.launch(), Launch::Run(program) if program.data.is_none());

    // Nothing is confined in this process, so a trial could read it too.
    let early = with(9, Role::Validator);
    assert!(early.preload().is_none() && early.due_trial().is_none());

    let without = |epoch| case.at(epoch, Worker::Package(Role::Validator));
    assert_matches!(without(10).launch(), Launch::Refuse(why) if why.contains("--test-data"));
    assert!(without(9).package_failed().unwrap().1.starts_with("From epoch 10, this validator"));
}

#[test]
fn with_marking_an_own_scorer_gets_no_set_that_nothing_pins() {
    let case = Case::new(&[]);
    let data =
        TestData { path: "/set".into(), links: None, key: Some([1; 32]), withholds_texts: true };
    let data = Data::Ready(data);
    let command = vec!["own".to_owned()];
    let worker = Worker::Own { command: &command, is_validator: true };
    let mut own = PolicyInputs { data: &data, ..case.at(9, worker) };
    own.schedule.current = None;
    assert_matches!(own.launch(), Launch::Run(program) if program.data.is_some());

    own.rules.marking = Some(ganglion_types::Marking::for_batch(4));
    assert_matches!(own.launch(), Launch::Refuse(why) if why.contains("remove `test_data`"));
}

#[test]
fn only_a_package_that_has_seen_a_sets_hidden_files_still_sees_them() {
    let case = Case::new(&[Consent::All]);
    let links = Some("/links".into());
    let data = TestData { path: "/set".into(), links, key: Some([1; 32]), withholds_texts: true };
    let (data, kept) = (Data::Ready(data), [id(3).digest.to_hex()]);
    let policy = PolicyInputs { data: &data, kept: &kept, ..case.at(5, VALIDATOR) };
    let has_links = |number| policy.test_data(Some(id(number))).ok()??.links;
    assert_eq!([3, 4].map(|number| has_links(number).is_some()), [false, true]);
}
