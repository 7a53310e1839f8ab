//! Operands with many terms: the prover drops terms that cancel, and caches the sum of the others.

mod support;

use serde_json::{Value, json};
use support::Case;
use zkp_engine::{Cells, Column};

/// Three lanes and a part of the fourth.
const ROWS: usize = 200;
const DEPTH: usize = 64;

/// On each row the columns of `left`, weighted by 1, 2, 3 and so on, add up to what those of `right` do: a helper is
/// the difference, and is zero.
fn equal_sums(left: &[Vec<i64>], right: &[Vec<i64>]) -> Case {
    let mut nodes = vec![
        json!(["c", "1"]),
        json!(["op", 0]),
        json!(["h", 0]),
        json!(["-", 2, 1]),
    ];
    let (mut terms, mut commitments): (Vec<Value>, Vec<Value>) = Default::default();
    let weights = (1..=left.len() as i64).chain((1..=right.len() as i64).map(|k| -k));
    for (c, weight) in weights.enumerate() {
        terms.push(json!([nodes.len(), c]));
        nodes.push(json!(["c", weight.to_string()]));
        commitments.push(
            json!({"dataset": "d", "column": c, "part": "value", "depth": DEPTH, "rows": ROWS}),
        );
    }
    let column = |cells: &Vec<i64>| Column::new(Cells::I64(cells.clone())).unwrap();
    Case {
        program: json!({
            "version": 1, "depth": DEPTH, "commitments": commitments, "public": [], "challenges": [], "nodes": nodes,
            "operands": [{"label": "rows", "terms": terms}], "aux": [],
            "helpers": [{"label": "h", "fractions": [[1, 0]]}], "constraints": [2, 3], "sums": [],
        }),
        columns: left.iter().chain(right).map(column).collect(),
        aux: Vec::new(),
    }
}

/// A column that rises, one that is flat in each lane, and one that is in all.
fn table() -> Vec<Vec<i64>> {
    let rows = 0..ROWS as i64;
    let lanes = rows.clone().map(|row| row / (DEPTH as i64 - 3));
    vec![rows.collect(), lanes.collect(), vec![-7; ROWS]]
}

#[test]
fn columns_cancel_where_all_cells_are_equal() {
    equal_sums(&table(), &table()).holds();
    for column in 0..3 {
        for row in [0, 60, 61, ROWS - 1] {
            let mut other = table();
            other[column][row] += 1;
            equal_sums(&table(), &other).is_false();
        }
    }
}

#[test]
fn columns_that_differ_are_added_up() {
    let mut other = table();
    for (column, more) in other.iter_mut().zip([1, 1, -1]) {
        column.iter_mut().for_each(|cell| *cell += more);
    }
    equal_sums(&table(), &other).holds();
    other[1][ROWS - 1] += 1;
    equal_sums(&table(), &other).is_false();
}

#[test]
fn coded_columns_equal_their_plain_form() {
    // Few values are scaled before they are looked up, and many after.
    let cycle = |modulus: i64| (0..ROWS as i64).map(|row| row % modulus - 1).collect();
    let plain: Vec<Vec<i64>> = [table(), vec![cycle(3), cycle(70)]].concat();
    let coded = |cells: &Vec<i64>| {
        let least = *cells.iter().min().unwrap();
        let codes = cells.iter().map(|cell| (cell - least) as u16).collect();
        let values = (least..=*cells.iter().max().unwrap())
            .map(Into::into)
            .collect();
        Column::new(Cells::Coded { codes, values }).unwrap()
    };
    let case = |other: &[Vec<i64>]| {
        let mut case = equal_sums(&plain, other);
        case.columns.splice(plain.len().., other.iter().map(coded));
        case
    };
    case(&plain).holds();
    for column in 0..plain.len() {
        let mut other = plain.clone();
        other[column][ROWS - 1] += 1;
        case(&other).is_false();
    }
}
