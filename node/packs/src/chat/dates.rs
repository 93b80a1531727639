//! Handles chat templates that put the local date into the prompt. A miner's date may differ from
//! the validator's by a day.

use time::{Date, OffsetDateTime};

/// Formats a date in each of the ways that chat templates use.
fn date_formats(date: Date) -> [String; 6] {
    let (year, month, day) = date.to_calendar_date();
    let name = month.to_string();
    [
        format!("{year}-{:02}-{day:02}", u8::from(month)),
        format!("{day:02} {} {year}", &name[..3]),
        format!("{day:02} {name} {year}"),
        format!("{name} {day:02}, {year}"),
        format!("{name} {day}, {year}"),
        format!("{:02}/{day:02}/{year}", u8::from(month)),
    ]
}

pub(super) fn today() -> Date {
    OffsetDateTime::now_utc().date()
}

/// Finds the prompt's first date within a day of `today`, and returns copies of the prompt with
/// each of the other two days. Returns nothing if there is no such date.
pub(super) fn on_other_days(prompt: &str, today: Date) -> Vec<String> {
    let days = [Some(today), today.previous_day(), today.next_day()];
    let days: Vec<_> = days.into_iter().flatten().map(date_formats).collect();
    let dates = days.iter().flat_map(|day| day.iter().enumerate());
    // The template's date comes before any that the user has written.
    let found = dates.filter_map(|(form, date)| Some((prompt.find(date)?, form, date))).min();
    let Some((_, form, date)) = found else { return Vec::new() };
    let others = days.iter().map(|day| &day[form]).filter(|other| *other != date);
    others.map(|other| prompt.replacen(date, other, 1)).collect()
}

#[cfg(test)]
mod tests {
    use time::Month;

    use super::*;

    #[test]
    fn only_the_first_date_of_the_days_around_today_is_changed() {
        let today = Date::from_calendar_date(2027, Month::January, 1).unwrap();
        assert_eq!(
            on_other_days("Date: 31 Dec 2026. Is it 2027-01-01?", today),
            ["Date: 01 Jan 2027. Is it 2027-01-01?", "Date: 02 Jan 2027. Is it 2027-01-01?"]
        );
        assert_eq!(
            on_other_days("January 01, 2027", today),
            ["December 31, 2026", "January 02, 2027"]
        );
        assert!(on_other_days("Date: 26 Jul 2024", today).is_empty());
    }
}
