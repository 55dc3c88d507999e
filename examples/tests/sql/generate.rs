//! Random SQL from a grammar. Few names and values make the statements meet.

use heardof_log::testing::Random;

/// In each line a symbol and its alternatives, which ` / ` separates. A symbol may have many lines.
const GRAMMAR: &str = "
command = <step> / <step> / <step> | <step> / <step> | <step> | <step>
command = SAVEPOINT s | <step> | <end> | <step> / PRAGMA defer_foreign_keys = ON | <step> | <step>
command = <schema> / <schema> | <step>
end = RELEASE s / ROLLBACK TO s / SAVEPOINT r | <step> | ROLLBACK TO r / ROLLBACK TO s | RELEASE s
step = <write> / <write> / <write> / try <write> / <write> RETURNING * / <query>
write = <insert> / <insert> / <insert> ON CONFLICT DO UPDATE SET b = <value>
write = INSERT <or> INTO <table> (a, b) SELECT b, a FROM <table> ORDER BY a, b LIMIT 2
write = UPDATE <or> <table> SET <column> = <value> WHERE <test> / DELETE FROM <table> WHERE <test>
insert = INSERT <or> INTO <table> (a, b) VALUES <rows>
rows = (<value>, <value>) / (<value>, <value>) / (<value>, <value>), <rows>
query = SELECT * FROM <table> WHERE <test> LIMIT 5 / SELECT last_insert_rowid(), changes()
query = try SELECT count(*) FROM v / SELECT date(2451545 + max(a), '+<value> months') FROM <table>
schema = <create> / try DROP TABLE t2 | <t2> / try DROP TABLE t3 | <t3> / <trigger> / <trigger>
schema = DROP TRIGGER g<few> / DROP TRIGGER g<few> / DROP INDEX i<few> / <alter>
schema = CREATE <unique> INDEX i<few> ON <table> (<column>) / DROP VIEW IF EXISTS v | <view>
create = <t2> / <t3> / DROP TABLE t1 | CREATE TABLE t1 <columns>
t2 = CREATE TABLE t2 <columns>
t3 = CREATE TABLE t3 <columns>
view = CREATE VIEW v AS SELECT a FROM <table>
alter = ALTER TABLE <table> ADD c DEFAULT <value> / ALTER TABLE <table> DROP c
alter = ALTER TABLE t2 RENAME TO x | ALTER TABLE t3 RENAME TO t2 | ALTER TABLE x RENAME TO t3
columns = (a INTEGER PRIMARY KEY ON CONFLICT <conflict>, b <constraint>)
columns = (a INTEGER PRIMARY KEY AUTOINCREMENT, b <constraint> <constraint>)
columns = (a PRIMARY KEY, b <constraint>) WITHOUT ROWID
constraint = UNIQUE ON CONFLICT <conflict> / NOT NULL ON CONFLICT <conflict> / CHECK (b != 3)
constraint = <key> / <key> DEFERRABLE INITIALLY DEFERRED / <key> DEFERRABLE INITIALLY DEFERRED
key = REFERENCES t0 / REFERENCES <table> ON DELETE <action> ON UPDATE <action>
action = CASCADE / SET NULL / RESTRICT / NO ACTION
trigger = CREATE TRIGGER g<few> <event> BEGIN <body>; END
event = BEFORE INSERT ON <table> WHEN new.<test> / AFTER INSERT ON <table> WHEN new.<test>
event = AFTER UPDATE ON <table> WHEN new.<test> / AFTER DELETE ON <table> WHEN old.<test>
body = <write> / <write>; <body> / SELECT RAISE(<raise>) / SELECT RAISE(ROLLBACK, 'rollback')
raise = IGNORE / ABORT, 'abort' / FAIL, 'fail'
or =  /  / OR <conflict> / OR <conflict>
conflict = ROLLBACK / ABORT / FAIL / IGNORE / REPLACE
test = <column> = <value> / <column> % 3 = <few> / <column> > <value>
unique =  / UNIQUE
table = t0 / t0 / t1 / t2 / t3
column = a / b
few = 0 / 1 / 2
value = 1 / 2 / 3 / 4 / 5 / 6 / 7 / 8 / NULL";

pub fn command(random: &mut Random) -> String {
    expand("<command>", random)
}

fn expand(text: &str, random: &mut Random) -> String {
    let Some((before, rest)) = text.split_once('<') else { return text.into() };
    let (symbol, after) = rest.split_once('>').unwrap();

    let rules = GRAMMAR.lines().filter_map(|line| line.strip_prefix(symbol)?.strip_prefix(" = "));
    let chosen = random.pick(&rules.flat_map(|rule| rule.split(" / ")).collect::<Vec<_>>());
    format!("{before}{}{}", expand(chosen, random), expand(after, random))
}
