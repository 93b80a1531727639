//! The `[relaunch]` table of a successor's manifest, and the extra fields of its participants.

use std::fmt::Write as _;

use ganglion_base::document::{Field, Found, Notes, Section, comment, take};
use ganglion_types::ids::hex;
use ganglion_types::manifest::{
    AmountKind, CarriedAmount, CarriedMember, CarriedRow, ManifestExtensions, Succession,
};
use ganglion_types::{Epoch, Hotkey, SubnetId, Uid};

use super::fields;

pub(super) const fn field(key: &'static str, unit: &'static str, bounds: &'static str) -> Field {
    Field { key, unit, bounds, default: "", about: "", origin: "" }
}

const AS_WRITTEN: &str = "as `ganglion subnet relaunch` wrote it";
const SUBNET: Field = field("subnet", "the parent's id", "64 hexadecimal digits");
const EPOCH: Field = field("epoch", "the parent's last epoch", "0 or more");
const AGE: Field = field("age", "the epochs of all ancestors", "0 or more");
const WITHOUT: Field = field("without", "a list of hotkeys", AS_WRITTEN);
const QUEUE: Field = field("queue", "a list of uids", AS_WRITTEN);
const KIND: Field = field("kind", "a word", "delegated, entering, leaving or unbonding");
const RELEASE: Field = field("release", "an epoch", "1 or more");
const AMOUNT: Field = field("amount", "units", "above 0");
const TABLE: Field = field("table", "a table's number", "1 or 11");
const KEY: Field = field("key", "hexadecimal bytes", AS_WRITTEN);
const VALUE: Field = field("value", "hexadecimal bytes", AS_WRITTEN);
const UID: Field = field("uid", "a uid", "below max_allowed_uids");
const PERMIT: Field = field("permit", "true or false", "whether it has a validator permit");
const FOUNDER: Field = field("founder", "true or false", "whether it is still a founder");
const TAKE: Field = field("take", "a u16 fraction", "0 to 11796");

const EPOCH_MAX: u64 = i64::MAX.unsigned_abs();

/// Reads `[relaunch]`, if present. The result's `members` is empty until [`extensions`] fills it.
pub(super) fn read(notes: &mut Notes, root: &mut Section<'_>) -> Option<Succession> {
    let mut table = root.table(notes, "relaunch");
    if table.is_absent() {
        return None;
    }
    let mut all = Succession {
        subnet: SubnetId::new(table.require(notes, &SUBNET, take::bytes).unwrap_or_default()),
        ..Succession::default()
    };
    let epoch = table.require(notes, &EPOCH, take::number("epochs", 0, EPOCH_MAX));
    all.epoch = Epoch::new(epoch.unwrap_or_default());
    all.age = table.require(notes, &AGE, take::number("epochs", 0, EPOCH_MAX)).unwrap_or_default();
    all.without = table.require(notes, &WITHOUT, hotkeys).unwrap_or_default();
    all.queue = table.require(notes, &QUEUE, uids).unwrap_or_default();
    table.each_table(notes, "amount", |notes, _, entry| {
        all.amounts.extend(read_amount(notes, entry))
    });
    table.each_table(notes, "row", |notes, _, entry| all.rows.extend(read_row(notes, entry)));
    table.finish(notes);
    // Sort, so that the order in the file does not affect the subnet id.
    all.without.sort_unstable();
    all.amounts.sort_unstable();
    all.rows.sort_unstable();
    Some(all)
}

/// Combines `[relaunch]` with the extra fields from the participants' tables.
pub(super) fn extensions(
    succession: Option<Succession>,
    members: Vec<CarriedMember>,
) -> ManifestExtensions {
    let Some(mut succession) = succession else { return ManifestExtensions::default() };
    succession.members = members;
    succession.into()
}

pub(super) fn read_member(notes: &mut Notes, table: &mut Section<'_>) -> CarriedMember {
    let uid = table.require(notes, &UID, take::number("uids", 0, 4_095));
    let permit = table.require(notes, &PERMIT, take::boolean);
    let share = table.require(notes, &TAKE, take::number(TAKE.unit, 0, 11_796));
    let founder = table.require(notes, &FOUNDER, take::boolean).unwrap_or(false);
    CarriedMember::new(
        Uid::new(uid.unwrap_or(0)),
        permit.unwrap_or(true),
        share.unwrap_or(0),
        founder,
    )
}

fn read_amount(notes: &mut Notes, mut table: Section<'_>) -> Option<CarriedAmount> {
    let kinds = [
        AmountKind::Delegated,
        AmountKind::Entering,
        AmountKind::Leaving,
        AmountKind::Unbonding(Epoch::GENESIS),
    ];
    let mut kind = table.require(notes, &KIND, |found| {
        let name = take::text(found)?;
        let kind = kinds.into_iter().find(|kind| kind.name() == name);
        kind.ok_or_else(|| format!("must be {}", KIND.bounds))
    });
    if let Some(AmountKind::Unbonding(_)) = kind {
        let release = table.require(notes, &RELEASE, take::number("epochs", 1, EPOCH_MAX));
        kind = release.map(|release| AmountKind::Unbonding(Epoch::new(release)));
    }
    let hotkey = table.require(notes, &fields::HOTKEY, take::parsed);
    let coldkey = table.require(notes, &fields::COLDKEY, take::parsed);
    let amount = table.require(notes, &AMOUNT, take::amount);
    table.finish(notes);
    Some(CarriedAmount::new(kind?, hotkey?, coldkey?, amount?))
}

fn read_row(notes: &mut Notes, mut table: Section<'_>) -> Option<CarriedRow> {
    let number = table.require(notes, &TABLE, take::number("tables", 1, 255));
    let key = table.require(notes, &KEY, bytes);
    let value = table.require(notes, &VALUE, bytes);
    table.finish(notes);
    Some(CarriedRow::new(number?, key?, value?))
}

fn hotkeys(found: &Found<'_>) -> Result<Vec<Hotkey>, String> {
    let parse = |text: String| text.parse().map_err(|_| "must list only addresses".to_owned());
    take::texts(found)?.into_iter().map(parse).collect()
}

fn uids(found: &Found<'_>) -> Result<Vec<Uid>, String> {
    let uid = |value: &toml_edit::Value| Some(Uid::new(value.as_integer()?.try_into().ok()?));
    let uids = found.as_array().and_then(|list| list.iter().map(uid).collect());
    uids.ok_or_else(|| "must be a list of uids".into())
}

fn bytes(found: &Found<'_>) -> Result<Vec<u8>, String> {
    let byte = |pair: &[u8]| {
        let [high, low] =
            <[u8; 2]>::try_from(pair).ok()?.map(|digit| char::from(digit).to_digit(16));
        u8::try_from(high? * 16 + low?).ok()
    };
    let bytes: Option<Vec<u8>> = take::text(found)?.as_bytes().chunks(2).map(byte).collect();
    bytes.ok_or_else(|| "must be pairs of hexadecimal digits".into())
}

pub(super) fn render_member(text: &mut String, member: &CarriedMember) {
    let CarriedMember { uid, permit, take, founder, .. } = member;
    let _ = writeln!(text, "uid = {uid}\npermit = {permit}\ntake = {take}\nfounder = {founder}");
}

pub(super) fn render(text: &mut String, succession: &Succession) {
    text.push_str("\n[relaunch]\n");
    comment(
        text,
        "This subnet continues the ledger of a halted one, from the cut named by `parent`. Do not \
         edit this file: `ganglion subnet verify-successor` compares it with the parent.",
    );
    let without: Vec<String> = succession.without.iter().map(|key| format!("\"{key}\"")).collect();
    let queue: Vec<String> = succession.queue.iter().map(Uid::to_string).collect();
    let _ = writeln!(text, "subnet = \"{}\"\nepoch = {}", succession.subnet, succession.epoch);
    comment(text, "Epochs of the parent and its ancestors. Halvings are counted from there.");
    let _ = writeln!(text, "age = {}", succession.age);
    comment(text, "Validators whose stake, own and delegated, began to unbond with the relaunch.");
    let _ = writeln!(text, "without = [{}]", without.join(", "));
    comment(text, "Uids whose submissions wait for a trial, in order.");
    let _ = writeln!(text, "queue = [{}]", queue.join(", "));
    for CarriedAmount { kind, hotkey, coldkey, amount, .. } in &succession.amounts {
        let _ = writeln!(text, "\n[[relaunch.amount]]\nkind = \"{}\"", kind.name());
        if let AmountKind::Unbonding(release) = kind {
            let _ = writeln!(text, "release = {release}");
        }
        let _ = writeln!(text, "hotkey = \"{hotkey}\"\ncoldkey = \"{coldkey}\"\namount = {amount}");
    }
    for CarriedRow { table, key, value, .. } in &succession.rows {
        let _ = writeln!(text, "\n[[relaunch.row]]\ntable = {table}");
        let _ = writeln!(text, "key = \"{}\"\nvalue = \"{}\"", hex(key), hex(value));
    }
}
