//! Full openings of tables.

#[path = "support/srs.rs"]
mod srs;

use ark_ff::{AdditiveGroup, UniformRand};
use srs::srs;
use zkp_engine::{Cells, Column, Error, OpenedTable, Task, check_table, commit, open_table};
use zkp_kernels::Fr;

const SEED: [u8; 32] = [7; 32];
const LABELS: [&[u8]; 4] = [b"a", b"b", b"c", b"d"];

fn cells(rows: usize) -> [Cells; 4] {
    let mut rng = ark_std::test_rng();
    [
        Cells::I64((0..rows as i64).map(|i| i * 3 - 9).collect()),
        Cells::Bool((0..rows).map(|i| (i % 3 == 0) as u8).collect()),
        Cells::Field((0..rows).map(|_| Fr::rand(&mut rng)).collect()),
        Cells::U64((0..rows as u64).map(|i| u64::MAX - i).collect()),
    ]
}

/// The answer to somebody who has these cells, of the opening of others.
fn answer(
    rows: usize,
    depth: usize,
    columns: usize,
    edit: impl Fn(&mut [Cells; 4], &mut Table),
) -> Result<(), Error> {
    let srs = srs();
    let task = Task::default();
    let own: Vec<Column> = cells(rows).map(|c| Column::new(c).unwrap()).into();
    let own: Vec<&Column> = own.iter().take(columns).collect();
    let labels = &LABELS[..columns];
    let commitments = commit(srs, depth, &own, labels, &SEED, &task).unwrap();
    let opened = OpenedTable {
        depth,
        columns: &own,
        labels,
        seed: &SEED,
        commitments: &commitments,
        context: b"table",
    };
    let opening = open_table(srs, &opened, &task).unwrap();
    let mut held = cells(rows);
    let mut table = Table {
        seed: SEED,
        context: b"table".to_vec(),
        commitments,
        opening: opening.to_vec(),
    };
    edit(&mut held, &mut table);
    let held: Vec<Column> = held.map(|c| Column::new(c).unwrap()).into();
    let held = OpenedTable {
        depth,
        columns: &held.iter().take(columns).collect::<Vec<_>>(),
        labels,
        seed: &table.seed,
        commitments: &table.commitments,
        context: &table.context,
    };
    check_table(srs.key(), &held, &table.opening)
}

struct Table {
    seed: [u8; 32],
    context: Vec<u8>,
    commitments: Vec<[u8; 32]>,
    opening: Vec<u8>,
}

#[test]
fn the_committed_cells_are_known_again() {
    for rows in [0, 1, 61, 62, 300, 5000] {
        answer(rows, 64, 4, |_, _| ()).unwrap();
    }
    answer(5000, 1024, 4, |_, _| ()).unwrap();
}

#[test]
fn narrow_columns_are_opened_from_their_depth_sums() {
    answer(300, 64, 2, |_, _| ()).unwrap();
    let edit = |cells: &mut [Cells; 4], _: &mut Table| cells[1] = Cells::Bool(vec![1; 300]);
    assert!(matches!(answer(300, 64, 2, edit), Err(Error::Rejected(_))));
}

#[test]
fn the_same_cells_in_another_form_are_the_same() {
    answer(3, 64, 4, |cells, _| {
        cells[0] = Cells::Field((0..3).map(|i| Fr::from(i * 3 - 9)).collect());
        cells[1] = Cells::U16(vec![1, 0, 0]);
    })
    .unwrap();
}

#[test]
fn others_are_refused() {
    let edits: [fn(&mut [Cells; 4], &mut Table); 8] = [
        |cells, _| {
            cells[0] = Cells::I64((0..300).map(|i| i * 3 - 9 + i64::from(i == 299)).collect())
        },
        |cells, _| cells.swap(0, 3),
        |cells, _| cells[2] = Cells::Field(vec![Fr::ZERO; 300]),
        |cells, _| cells[1] = Cells::Bool((0..300).map(|i| (i % 3 == 1) as u8).collect()),
        |_, table| table.seed[0] ^= 1,
        |_, table| table.context.push(0),
        |_, table| table.commitments.swap(0, 1),
        |_, table| table.opening.truncate(95),
    ];
    for (number, edit) in edits.into_iter().enumerate() {
        let found = answer(300, 64, 4, edit);
        assert!(
            matches!(found, Err(Error::Rejected(_))),
            "edit {number}: {found:?}"
        );
    }
    for byte in 0..96 {
        let found = answer(2, 64, 4, |_, table| table.opening[byte] ^= 1);
        assert!(
            matches!(found, Err(Error::Rejected(_))),
            "byte {byte}: {found:?}"
        );
    }
}
