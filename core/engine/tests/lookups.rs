//! Lookups in a public range table.

mod support;

use serde_json::json;
use support::Case;
use zkp_engine::{Cells, Column, Error};

/// Numbers that the table holds.
const SIZE: usize = 300;
/// Rows: many more than numbers, as the faster way to commit to a helper of lookups wants it.
const ROWS: usize = 9000;
const DEPTH: usize = 64;

/// `numbers`, times a weight on each row, are looked up in a table of all below [`SIZE`]; `tallies` say how often.
fn lookups(numbers: Vec<u16>, weights: Vec<u16>, tallies: Vec<u64>) -> Case {
    let aux = |label: &str, rows: usize| json!({"label": label, "depth": DEPTH, "rows": rows});
    let public = |kind: &str, rows: usize| json!({"kind": kind, "depth": DEPTH, "rows": rows});
    Case {
        program: json!({
            "version": 1, "depth": DEPTH,
            "commitments": [{"dataset": "d", "column": 0, "part": "value", "depth": DEPTH, "rows": ROWS}],
            "public": [public("mask", ROWS), public("mask", SIZE), public("index", SIZE), public("mask", (DEPTH - 3) * 1024)],
            "challenges": ["gamma"],
            "nodes": [
                ["c", "1"], ["c", "0"], ["ch", 0], ["op", 0], ["aux", 0], ["aux", 1], ["h", 0],
                ["pub", 0], ["pub", 1], ["pub", 2],
                ["*", 7, 4], ["+", 2, 3],                          // 10, 11: a weight, and what it weighs
                ["*", 8, 5], ["-", 1, 12], ["+", 2, 9],            // 13, 14: the table's side
                ["*", 11, 14], ["*", 6, 15], ["*", 10, 14], ["*", 13, 11], ["+", 17, 18], ["-", 16, 19]
            ],
            "operands": [{"label": "x", "terms": [[0, 0]]}],
            "aux": [aux("weight", ROWS), aux("tallies", SIZE)],
            "helpers": [{"label": "h", "fractions": [[10, 11], [13, 14]]}],
            "constraints": [20],
            "sums": [{"mask": 3, "expr": 6, "value": 1}],
        }),
        columns: vec![Column::new(Cells::U16(numbers)).unwrap()],
        aux: vec![
            Column::new(Cells::U16(weights)).unwrap(),
            Column::new(Cells::U64(tallies)).unwrap(),
        ],
    }
}

fn numbers() -> Vec<u16> {
    (0..ROWS).map(|row| (row * row % SIZE) as u16).collect()
}

fn tallies(numbers: &[u16], weights: &[u16]) -> Vec<u64> {
    let mut tallies = vec![0; SIZE];
    for (number, weight) in numbers.iter().zip(weights) {
        tallies[*number as usize] += u64::from(*weight);
    }
    tallies
}

#[test]
fn numbers_are_found_in_the_table() {
    let ones = vec![1; ROWS];
    let some: Vec<u16> = (0..ROWS).map(|row| (row % 3 == 0).into()).collect();
    // Weights that no statement has, but a program may.
    let many: Vec<u16> = (0..ROWS).map(|row| (row % 5) as u16).collect();
    for weights in [ones, some, many] {
        let tallies = tallies(&numbers(), &weights);
        lookups(numbers(), weights, tallies).holds();
    }
}

/// Where few values make up most of what the lanes are folded to, their points are added first; all others go their own
/// way.
#[test]
fn rare_numbers_are_found_beside_frequent_ones() {
    for (kinds, rare) in [(1, 20), (9, 20), (9, ROWS)] {
        let number = |row: usize| match row % rare {
            7 => row * 31 % SIZE,
            _ => row * row % kinds,
        };
        let numbers: Vec<u16> = (0..ROWS).map(|row| number(row) as u16).collect();
        let ones = vec![1; ROWS];
        let tallies = tallies(&numbers, &ones);
        lookups(numbers, ones, tallies).holds();
    }
}

/// Lanes that hold one number have their points added once, and take no FFT; one cell makes them like all others.
#[test]
fn numbers_are_found_in_flat_lanes() {
    let data = DEPTH - 3;
    let mut numbers: Vec<u16> = (0..ROWS).map(|row| (row / (2 * data) % 3) as u16).collect();
    let mut weights: Vec<u16> = (0..ROWS).map(|row| (row / data % 7 != 3).into()).collect();
    for (lane, position) in [(11, 0), (12, 30), (13, data - 1)] {
        numbers[lane * data + position] = 77;
        weights[(lane + 7) * data + position] = 0;
    }
    let tallies = tallies(&numbers, &weights);
    lookups(numbers.clone(), weights.clone(), tallies.clone()).holds();
    for number in [5, SIZE as u16] {
        numbers[..data].fill(number);
        lookups(numbers.clone(), weights.clone(), tallies.clone()).is_false();
    }
}

#[test]
fn what_the_table_lacks_is_not_found() {
    let ones = vec![1; ROWS];
    for (row, number) in [(0, SIZE as u16), (ROWS - 1, u16::MAX)] {
        let mut numbers = numbers();
        let tallies = tallies(&numbers, &ones);
        numbers[row] = number;
        lookups(numbers, ones.clone(), tallies).is_false();
    }
    let mut wrong = tallies(&numbers(), &ones);
    wrong[7] += 1;
    let proof = lookups(numbers(), ones, wrong).prove();
    assert!(matches!(proof, Err(Error::StatementFalse(_))));
}
