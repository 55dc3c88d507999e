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

/// What plain SQLite executes differently, or what can depend on the past of a connection.
const EXTENSION: &str = "
extended = <command> / <command> / <cached> / <cached> | <cached> / <search> / <search> | <search>
extended = <search> | <step> / <step> | <cached> / <change> / <cached> | <change> | <cached>
extended = SAVEPOINT s | <any> | ROLLBACK TO s | <any> / <any> | <any> | <any> / <any> | SELEC
extended = <fill> / <fill> | <any> / <fill> | SELEC / SAVEPOINT s | <fill> | ROLLBACK TO s | <any>
fill = DROP TABLE IF EXISTS f0 | CREATE VIRTUAL TABLE f0 USING <module> | <first> | <search>
fill = DROP TABLE IF EXISTS f0 | CREATE VIRTUAL TABLE f0 USING rtree (id, a, b) | <first>
first = INSERT INTO f0 (rowid, a, b) VALUES (<value>, <few>, 8)
match = SELECT f0 FROM f0('<word>') / SELECT bm25(f0) FROM f0('*id') / EXPLAIN SELECT * FROM <table>
extended = <notes> | <lookup> / <lookup> / <lookup> | <any> / <any> | <lookup> | <lookup>
notes = CREATE VIRTUAL TABLE IF NOT EXISTS n USING fts5 (a, b) | INSERT INTO n VALUES ('<word> <value>', '<input>')
read = <lookup>
lookup = <bound> / why <bound> / why <bound>
bound = bind <input> in <hits> / bind <input> in INSERT INTO t0 (b) <hits>
bound = bind <input> in UPDATE n SET a = '<word>' WHERE <condition>
hits = SELECT <hit> FROM n WHERE <condition> LIMIT 3 / SELECT <hit> FROM n(<argument>) ORDER BY rank LIMIT 3
hits = SELECT x.rowid FROM n AS x, n AS y WHERE y.rowid = ?1 AND x.<side> MATCH y.<side> LIMIT 3
hit = rowid / rank / bm25(n) / highlight(n, 0, '[', ']') / snippet(n, 0, '', '', '', 2) / count(*)
condition = <compared> / <compared> / <compared> OR <compared> / <compared> AND <compared> / NOT <compared>
compared = <side> MATCH <argument> / n MATCH <argument> / <side> = ?1 / rowid = ?1
side = n / n / a / b
argument = ?1 / ?1 / ?1 || '*' / '*' || ?1 / coalesce((SELECT min(b) FROM n), ?1)
input = <word> / <value> / <piece> / <piece> / <piece><input> / <piece> <input>
piece = *id / *reads / *ID / id / * / <word> / <few> / - / \" / ( / ) / AND / OR / NEAR / a: / ^ / é
extended = <drawn> / <drawn> | <any> / <any> | <drawn> / <drawn> | <lookup> | <drawn> / <dated> | <drawn>
drawn = INSERT <or> INTO <table> (b) VALUES (<varying>), (<varying>) / SELECT <varying>, <varying>
drawn = UPDATE <or> <table> SET b = <varying> WHERE <test> / SELECT a FROM <table> ORDER BY random() LIMIT 2
drawn = INSERT INTO t3 (a) VALUES (<value>) RETURNING * / try INSERT INTO <table> (b) VALUES ('now')
varying = random() % 9 / hex(randomblob(<few>)) / date('now', '+<few> days') / unixepoch() % 9 / time('subsec')
dated = try DROP TABLE t3 | CREATE TABLE t3 (a, b DEFAULT (<varying>)) / CREATE INDEX i<few> ON <table> (date(b))
dated = CREATE TRIGGER g<few> AFTER INSERT ON <table> BEGIN UPDATE <table> SET b = <varying> WHERE a = new.a; END
change = CREATE TABLE IF NOT EXISTS f<few>_stat (a)
any = <step> / <cached> / <search> / <search> / <change>
read = <query> / <cached> / <cached> / <match> / <match> / <local> / columns <local> / <any>
cached = columns SELECT * FROM <table> / try columns SELECT * FROM <table> / SELECT * FROM <table>
cached = try columns SELECT * FROM v / try columns <local> / try columns SELECT * FROM f<few>
cached = each SELECT * FROM <table> / try columns PRAGMA defer_foreign_keys = ON
cached = PRAGMA defer_foreign_keys / SELECT name FROM pragma_table_xinfo('<table>')
local = SELECT count(*) FROM log_index / SELECT count(*) FROM dbstat / PRAGMA page_count
change = <alter> / <alter> / <generated> / <generated> / <virtual> / <virtual> / <virtual>
change = DROP TABLE IF EXISTS f<few> / ALTER TABLE f<few> RENAME TO f<few> / <rebuild>
change = CREATE TABLE IF NOT EXISTS f<few>_content (a, b) / DROP TABLE IF EXISTS f<few>_content
change = CREATE TRIGGER g<few> AFTER INSERT ON <table> BEGIN INSERT INTO f<few> (a) VALUES (<text>); END
change = PRAGMA heardof_vacuum / try DROP TABLE t2 | <t2> / try DROP TABLE t3 | <t3>
generated = ALTER TABLE <table> ADD c <type> AS (<formula>) / ALTER TABLE <table> DROP c
generated = CREATE INDEX i<few> ON <table> (c) / CREATE INDEX i<few> ON <table> (a) WHERE b = \"c\"
generated = try DROP TABLE t3 | CREATE TABLE t3 (a, b, c <type> AS (<formula>) STORED)
formula = a + b / date(2451545 + b) / json(iif(b = 3, '', b)) / abs(-9223372036854775807 - b % 2)
type =  / TEXT / INTEGER / NOT NULL
rebuild = PRAGMA foreign_keys = OFF | CREATE TABLE x <columns> | <copy> | DROP TABLE t2 | <rename>
copy = INSERT OR IGNORE INTO x (a, b) SELECT a, b FROM t2
rename = ALTER TABLE x RENAME TO t2 / PRAGMA legacy_alter_table = ON | ALTER TABLE x RENAME TO t2
virtual = CREATE VIRTUAL TABLE f<few> USING <module>
module = fts5 (a, b) / fts5 (a, b, <content>) / fts4 (a, b) / fts4 (a, b, <content>) / fts3 (a, b)
module = fts5 (a, b, detail=none, prefix=1) / rtree (id, a, b) / fts5vocab (f<few>, row)
content = content='' / content=<table> / content=f<few>_content
search = <index> / <index> / <index> / try <index> / <match> / try <match> / try <tune>
index = INSERT <or> INTO f<few> (rowid, a, b) VALUES (<value>, <text>, <text>)
index = INSERT INTO f<few> (a, b) VALUES (<text>, <text>), (<value>, 8)
index = UPDATE <or> f<few> SET a = <text> WHERE rowid = <value> / DELETE FROM f<few> WHERE rowid > <value>
index = INSERT INTO f<few>_content VALUES (<text>, <text>)
match = SELECT rowid FROM f<few>('<word>') LIMIT 9 / SELECT rowid, * FROM f<few> LIMIT 3
match = SELECT rowid FROM f<few> WHERE a MATCH '<word>' / each SELECT * FROM f<few> LIMIT 3
match = SELECT rank FROM f<few>('<word>') LIMIT 2 / SELECT count(*) FROM f<few>_<shadow>
match = each SELECT rowid, rank FROM f<few>('<word>') LIMIT 4 / each SELECT a FROM f<few> WHERE a MATCH '<word>'
shadow = data / idx / segdir / segments / node / config
tune = INSERT INTO f0 (f0) VALUES ('<order>') / INSERT INTO f1 (f1) VALUES ('<order>')
tune = INSERT INTO f0 (f0, rank) VALUES (<option>) / INSERT INTO f1 (f1, rowid, a) VALUES ('delete', <value>, <text>)
order = optimize / rebuild / integrity-check / automerge=2 / merge=4,2 / delete-all
option = 'pgsz', 64 / 'automerge', 2 / 'secure-delete', 1 / 'rank', 'bm25(<few>)' / 'merge', 4
text = '<word>' / '<word> <word>' / <value> / printf('%.5000c %.5000c <word>', '<few>', 'x')
word = ant / bee / cat / dog";

pub fn command(random: &mut Random) -> String {
    expand("<command>", random)
}

/// Also with virtual tables, generated columns and cached statements.
pub fn extended_command(random: &mut Random) -> String {
    expand("<extended>", random)
}

pub fn read(random: &mut Random) -> String {
    expand("<read>", random)
}

fn expand(text: &str, random: &mut Random) -> String {
    let Some((before, rest)) = text.split_once('<') else { return text.into() };
    let (symbol, after) = rest.split_once('>').unwrap();

    let lines = GRAMMAR.lines().chain(EXTENSION.lines());
    let rules = lines.filter_map(|line| line.strip_prefix(symbol)?.strip_prefix(" = "));
    let chosen = random.pick(&rules.flat_map(|rule| rule.split(" / ")).collect::<Vec<_>>());
    format!("{before}{}{}", expand(chosen, random), expand(after, random))
}
