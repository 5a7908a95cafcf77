/** The forms of MySQL and MariaDB scripts. Each server must load the other's dumps too. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { itInFullSuite } from '../full-suite.ts';
import { dumpFolder, type Loader } from './loader.ts';

const bytes = (script: string): Buffer => Buffer.from(script, 'latin1');

export function mySqlCases({ load, loadFiles, rows, service, assertKept, endpoint, data, folder }: Loader): void {
  it('loads a dump with its own database, accounts, binary values, zero dates, a view and a trigger', async () => {
    const all = Buffer.from(Array.from({ length: 256 }, (_, i) => i));
    const note = 'DEFINER=root@localhost VIEW COLLATE utf8mb4_0900_ai_ci; NO_AUTO_CREATE_USER ?\r\nDELIMITER ;;';
    await load([
      bytes(`/*M!999999\\- enable the sandbox mode */
        /*!40101 SET NAMES utf8 */; SET @@GLOBAL.GTID_PURGED=/*!80000 '+'*/ 'a:1';
        DROP DATABASE shop; CREATE DATABASE shop COLLATE 'utf8mb4_uca1400_ai_ci';
        GRANT ALL ON shop.* TO shop@'%' IDENTIFIED BY 'x'; FLUSH PRIVILEGES;
        USE shop
        CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY, b blob, at datetime NOT NULL DEFAULT '0000-00-00 00:00:00',
          note varchar(200) DEFAULT '${note}') COLLATE=utf8mb4_0900_ai_ci;
        SET sql_mode = 'PIPES_AS_CONCAT,NO_AUTO_CREATE_USER,NO_AUTO_VALUE_ON_ZERO', time_zone = '+08:00';
        /*!50001 CREATE */ /*!50013 DEFINER=\`gone\`@\`%\` SQL SECURITY DEFINER */ /*!50001 VIEW v AS SELECT * FROM t WHERE note = '${note}' */;
        DELIMITER $$
        CREATE DEFINER=gone@localhost TRIGGER mark BEFORE UPDATE ON t FOR EACH ROW BEGIN SET NEW.note = 'a' || ';'; END$$
        DELIMITER ;
        SET autocommit = 0;
        INSERT INTO t (id, b) VALUES (0, '${all.toString('latin1').replace(/['\\]/g, '\\$&')}')`),
    ]);
    assert.equal(endpoint().database, 'shop');
    const expected = [['0', all.toString('hex').toUpperCase(), '0000-00-00 00:00:00', note]];
    await assertKept('SELECT id, HEX(b), at, note FROM v', expected, 'DELETE FROM t');
    await service('UPDATE t SET at = NOW()');
    assert.deepEqual(await rows('SELECT note, @@time_zone FROM t'), [['a;', 'SYSTEM']]);
  });

  for (const [files, query, expected, change] of [
    [
      ['my-binary'],
      'SELECT DISTINCT HEX(uid) FROM product',
      '9F8C2A1BE3D44C0FA1B2C3D4E5F6A7B8',
      'UPDATE product SET uid = 1',
    ],
    [['my-view'], 'SELECT name FROM in_stock', '图书', 'DELETE FROM in_stock'],
    [['my-trigger'], 'SELECT updated FROM product', null, 'UPDATE product SET stock = 1'],
    [
      ['named-database', 'seed', 'mysql8'],
      'SELECT quantity FROM stock LEFT JOIN note USING (id)',
      '1',
      'DELETE FROM stock',
    ],
  ]) {
    itInFullSuite(`loads the special content of ${files}`, async () => {
      await loadFiles(files.map((name) => join(dumpFolder, `${name}.sql`)));
      await assertKept(query, [[expected]], change);
    });
  }

  itInFullSuite('loads routines without DELIMITER, sourced files and strings without escapes', async () => {
    await folder.write('数据.sql', `SET sql_mode = 'NO_BACKSLASH_ESCAPES'; CALL put('a\\'); CALL put('b')`);
    await load([
      `CREATE TABLE t (v text); CREATE PROCEDURE put(x text) BEGIN DECLARE n int DEFAULT 1; -- one
       IF n > 0 THEN INSERT INTO t VALUES (x); END IF; END;\nsource 数据.sql;`,
    ]);
    assert.deepEqual(await rows('SELECT v FROM t'), [['a\\'], ['b']]);
  });

  itInFullSuite('rejects text that the server would damage with only a warning', () =>
    assert.rejects(
      load([bytes(`SET NAMES utf8mb4, sql_mode = ''; CREATE TABLE t (v text);\nINSERT INTO t VALUES ('caf\xe9')`)]),
      /1\.sql:2 failed.*encoding/,
    ),
  );

  // The last character ends with the byte of a backslash in GBK.
  for (const [title, declared, value] of [
    ['GBK', 'utf8mb4', bytes('\xcd\xbc\xca\xe9\x95\x5c')],
    ['UTF-8', 'gbk', Buffer.from('图书昞')],
  ] as const) {
    itInFullSuite(`reads a dump that was saved again as ${title}`, async () => {
      const head = `/*!40101 SET NAMES ${declared} */;\n/*!50503 SET character_set_client = ${declared} */;
        CREATE TABLE t (v text) CHARSET utf8mb4; INSERT INTO t VALUES ('`;
      await load([Buffer.concat([bytes(head), value, bytes("');")])]);
      assert.deepEqual(await rows('SELECT v FROM t'), [['图书昞']]);
    });
  }

  itInFullSuite('keeps a binary value that is also valid GBK', async () => {
    await load([bytes(`SET NAMES utf8mb4; CREATE TABLE t (v binary(4)); INSERT INTO t VALUES ('\xcd\xbc\xca\xe9')`)]);
    assert.deepEqual(await rows('SELECT HEX(v) FROM t'), [['CDBCCAE9']]);
  });

  const tables = 'CREATE TABLE `t` (v text); CREATE TABLE shop (id int);';
  const qualified = `CREATE VIEW \`shop\`.\`w\` AS SELECT \`shop\`.\`t\`.\`v\` FROM \`shop\`.\`t\` JOIN shop.shop;
    INSERT INTO shop.t VALUES ('shop.t'); INSERT INTO \`shop\`.\`shop\` VALUES (1);`;
  for (const files of [[tables + qualified], [tables, qualified]]) {
    itInFullSuite(
      `loads bare tables and qualified rows, as DBeaver exports them, from ${files.length} file(s)`,
      async () => {
        await load(files);
        assert.deepEqual(await rows('SELECT v FROM w'), [['shop.t']]);
      },
    );
  }

  itInFullSuite('keeps tables of the same name in two databases apart', async () => {
    await load([
      `CREATE TABLE t (v int); DROP TABLE IF EXISTS a.t; CREATE TABLE a.t (v int); INSERT INTO a.t VALUES (1)`,
    ]);
    assert.deepEqual(await rows('SELECT (SELECT COUNT(*) FROM t), v FROM a.t'), [['0', '1']]);
  });

  itInFullSuite('leaves the system tables alone', async () => {
    await load([
      'USE mysql; DROP TABLE IF EXISTS `db`; DELETE FROM user; CREATE ALGORITHM=UNDEFINED VIEW user AS SELECT 1; USE lab; CREATE TABLE db (id int)',
    ]);
    assert.deepEqual(await rows('SELECT 1 FROM mysql.db a, db b'), []);
    await service('SELECT 1');
  });

  itInFullSuite('keeps the default database if the invariants treat the other as an additional one', async () => {
    const table = 'DROP TABLE IF EXISTS t; CREATE TABLE t AS SELECT';
    const same = 'SELECT a.n, b.n FROM archive.t a JOIN t b';
    await load([`CREATE DATABASE archive; USE archive; ${table} 1 n`, `${table} 2 n`], {
      config: { scenarios: { one: { together: [], noRows: { same } } } },
    });
    await assertKept(same, [['1', '2']], 'DELETE FROM archive.t; DELETE FROM t');
  });

  itInFullSuite('notices a change to any type of value, and no change after a reset', async () => {
    await load([
      `CREATE TABLE t (j json, b bit(3), f float, g point, v text, n int AS (length(v)), w text AS (upper(v)));
      INSERT INTO t (j, b, f, g, v) VALUES ('{"a": 1}', 1, 0.1234567, POINT(1, 2), 'a')`,
    ]);
    await data().save();
    const saved = await data().stamps();
    for (const change of [`j = '{"a": 2}'`, 'b = 2', 'f = 1', 'g = POINT(2, 2)', `v = 'A'`]) {
      await service(`UPDATE t SET ${change}`);
      assert.notDeepEqual(await data().stamps(), saved, change);
      await data().restore(false);
      assert.deepEqual(await data().stamps(), saved, change);
    }
  });
}
