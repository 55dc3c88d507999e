// expect: check -n 1 => exit 1
// Each cell stores the key of its row, so `all_columns` is false. It would hold if the inner key
// took the place of the outer one.
use heardof::components::*;
use heardof::prelude::*;

#[derive(State)]
#[parameters(bool)]
pub struct Cell {
    pub row: bool,
}

#[process]
impl Process for Cell {
    type Input = ();
    type Rounds = (Idle,);
    fn init(_input: (), ctx: &Context<bool>) -> Self {
        Self { row: *ctx.parameters() }
    }
}

pub struct Idle;

#[round]
impl Round<Cell> for Idle {
    type Message = ();
    fn send(_p: &Cell, _ctx: &Context<bool>) -> Outbox<()> {
        silent()
    }
    fn update(_p: &mut Cell, _mailbox: &Mailbox<()>, _ctx: &Context<bool>) {}
}

#[spec]
impl Cell {
    #[property]
    pub fn knows_row(s: &System<Self>) -> bool {
        s.forall(|i| s[i].row == *s.parameters())
    }
}

#[derive(State)]
#[parameters(bool)]
pub struct Row {
    pub cells: Map<bool, Cell>,
}

#[process]
impl Process for Row {
    type Input = ();
    type Rounds = CopiesOf<Cells>;
    fn init(_input: (), _ctx: &Context<bool>) -> Self {
        Self { cells: Map::new() }
    }
}

pub struct Cells;

#[round]
impl Copies<Row> for Cells {
    type Key = bool;
    type Algorithm = Cell;
    fn state(p: &Row) -> &Map<bool, Cell> {
        &p.cells
    }
    fn state_mut(p: &mut Row) -> &mut Map<bool, Cell> {
        &mut p.cells
    }
    fn keys(_processes: &Set<Pid>, _row: &bool) -> Set<bool> {
        Set::of([false, true])
    }
    fn input(_p: &Row, _key: &bool) {}
}

#[spec]
impl Row {
    #[property]
    pub fn one_row(s: &System<Self>) -> bool {
        s.forall(|i| s[i].cells.iter().all(|(_, cell)| cell.row == *s.parameters()))
    }
}

#[derive(State)]
pub struct Table {
    pub rows: Map<bool, Row>,
}

#[process]
impl Process for Table {
    type Input = ();
    type Rounds = CopiesOf<Rows>;
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { rows: Map::new() }
    }
}

pub struct Rows;

#[round]
impl Copies<Table> for Rows {
    type Key = bool;
    type Algorithm = Row;
    fn state(p: &Table) -> &Map<bool, Row> {
        &p.rows
    }
    fn state_mut(p: &mut Table) -> &mut Map<bool, Row> {
        &mut p.rows
    }
    fn keys(_processes: &Set<Pid>, _parameters: &()) -> Set<bool> {
        Set::of([false, true])
    }
    fn input(_p: &Table, _key: &bool) {}
    fn parameters(_parameters: &(), key: &bool) -> bool {
        *key
    }
}

#[spec]
impl Table {
    #[property]
    pub fn all_columns(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].rows
                .iter()
                .all(|(_, row)| row.cells.iter().all(|(column, cell)| cell.row == *column))
        })
    }
}
