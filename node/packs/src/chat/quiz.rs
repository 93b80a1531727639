//! The pack `chat-quiz`: generated questions with checkable answers. A few regular expressions
//! solve them all, so it is only a demonstration, unsuitable for real rewards.

use serde_json::{Value, json};

use super::prompts::{CITIES, NAMES, user};
use crate::served::draw::Draw;

/// Draws a question and its secret, which lists the right candidate and the wrong ones.
pub(crate) fn task(draw: &mut Draw) -> (Value, Value) {
    let pool: Vec<u32> = (100..1_000).collect();
    let numbers = |draw: &mut Draw, count| {
        draw.pick_distinct(&pool, count).iter().map(u32::to_string).collect::<Vec<_>>()
    };

    let (question, mut candidates, right) = match draw.below(4) {
        0 => {
            let names = draw.pick_distinct(&NAMES, 5);
            let codes = numbers(draw, 5);
            let asked = draw.below(5) as usize;
            let facts =
                names.iter().zip(&codes).map(|(name, code)| format!("{name} has code {code}."));
            let facts = facts.collect::<Vec<_>>().join(" ");
            (format!("{facts} What is the code of {}?", names[asked]), codes, asked)
        }
        1 => {
            let names = draw.pick_distinct(&NAMES, 4);
            let cities = draw.pick_distinct(&CITIES, 4);
            let asked = draw.below(4) as usize;
            let facts =
                names.iter().zip(&cities).map(|(name, city)| format!("{name} lives in {city}."));
            let facts = facts.collect::<Vec<_>>().join(" ");
            let question = format!("{facts} Who lives in {}?", cities[asked]);
            (question, names.into_iter().map(String::from).collect(), asked)
        }
        2 => {
            let a = 11 + draw.below(489);
            let b = 11 + draw.below(489);
            (format!("What is {a} + {b}?"), vec![(a + b).to_string()], 0)
        }
        _ => {
            let numbers = numbers(draw, 5);
            let largest = (0..5).max_by_key(|at| &numbers[*at]).unwrap_or(0);
            let question =
                format!("Which is the largest of these numbers: {}?", numbers.join(", "));
            (question, numbers, largest)
        }
    };

    let system = json!({"role": "system", "content": "Answer in one short sentence."});
    let input = json!({"messages": [system, user(&question)], "temperature": 0, "max_tokens": 24});
    (input, json!({"right": candidates.remove(right), "wrong": candidates}))
}

/// Returns whether an answer is short, contains the right candidate and contains no wrong one.
pub(crate) fn is_right(answer: &str, secret: &Value) -> bool {
    /// Maximum answer size: enough for 24 tokens, but far too small to list every possible sum.
    const BYTES_MAX: usize = 200;
    let names = |candidate: &Value| {
        let mut words = answer.split(|c: char| !c.is_alphanumeric());
        candidate
            .as_str()
            .is_some_and(|candidate| words.any(|word| word.eq_ignore_ascii_case(candidate)))
    };
    answer.len() <= BYTES_MAX
        && names(&secret["right"])
        && !secret["wrong"].as_array().into_iter().flatten().any(names)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_right_candidate_scores_and_an_echo_does_not() {
        for seed in 0..200_u8 {
            let (input, secret) = task(&mut Draw::new(&[&[seed]]));
            let right = secret["right"].as_str().unwrap();
            assert!(is_right(&format!("It is {right}."), &secret));
            assert!(!is_right(&format!("It is {right}0."), &secret));
            assert!(
                !is_right(input["messages"][1]["content"].as_str().unwrap(), &secret),
                "{input}"
            );
        }
    }
}
