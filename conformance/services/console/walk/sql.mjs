// The SQL pages: the editor, live results, and the running queries.
import { ok } from 'node:assert'
import { api, dialog, sql } from './browser.mjs'
import { check, choose, click, confirm, field, fresh, inspect, link, main, open, page, press, row, see, footer, MARKUP } from './browser.mjs'

const stream = fresh('notes').replace('-', '_')
const output = page.getByRole('region', { name: 'Output' })

async function run(statements) {
  await field('Statements').fill(statements)
  await click('Run')
}

check('the SQL editor completes names, runs a query and marks an error', async () => {
  await open('/queries')
  await see(main, 'SHOW TOPICS;')
  await field('Statements').pressSequentially('SELECT origin, COUNT(*) AS n FROM flig')
  await page.getByRole('option', { name: /^flights/ }).first().click()
  await field('Statements').pressSequentially(' GROUP BY origin ORDER BY n DESC;')
  await press('Control+Enter')
  await see(output, 'ORIGIN', 'EWR', 'JFK', 'LGA')
  await see(footer, 'Completed', '3 rows')
  await inspect('sql')
  await run('SELECT orign FROM flights;')
  await see(output, 'line 1:8', 'ORIGIN')
  await page.locator('.cm-lintRange-error').first().waitFor()
})

check('a result has two columns of one name', async () => {
  await open('/queries')
  await run("SELECT COUNT(*) AS n, COUNT(DISTINCT origin) AS n FROM flights;")
  await see(output, /n n_1 1 6000 3/i)
})

check('the editor keeps its text on another page and after a reload, but stores no password', async () => {
  const query = "SELECT origin::text FROM flights WHERE origin = 'x@y'"
  await open('/queries?sql=SHOW TOPICS;')
  await field('Statements').fill(query)
  await link(/^Running queries/).click()
  await link('Editor').click()
  await see(field('Statements'), query)
  await page.reload()
  await see(field('Statements'), query)

  await field('Statements').fill("CREATE SOURCE s FROM 'postgresql://u:hunter2@db/d'")
  await link(/^Running queries/).click()
  await link('Editor').click()
  await see(field('Statements'), 'hunter2')
  ok(!(await page.evaluate(() => JSON.stringify([sessionStorage, localStorage, location.href]))).includes('hunter2'))
})

check('Stop says that a change can continue', async () => {
  await open('/queries')
  // The response never arrives, as during a long replacement.
  await page.route('**/api/sql/script', () => {})
  await run('CREATE OR REPLACE MATERIALIZED VIEW v AS SELECT 1;')
  await click('Stop')
  await see(main, 'a change that has begun can continue', 'Stopped waiting')
})

check('a persistent query is listed with its flow, and a push query shows its rows live', async () => {
  await open('/queries')
  await run(`CREATE STREAM ${stream} (text STRING, id BIGINT) WITH (kafka_topic='${stream}', value_format='JSON', partitions=1);
    CREATE STREAM ${stream}_copy AS SELECT * FROM ${stream};
    INSERT INTO ${stream} VALUES ('${MARKUP}', 9007199254740993);
    SET 'auto.offset.reset' = 'earliest';
    SELECT * FROM ${stream}_copy EMIT CHANGES;`)
  await see(output, MARKUP, '9007199254740993')
  await see(footer, 'Live', '1 row')
  await click('Stop')
  await see(footer, 'Stopped')
  await link(/^Running queries/).click()
  const copy = `${stream}_copy`.toUpperCase()
  await see(row(copy), 'running', 'ANONYMOUS')
  await see(page.getByRole('figure', { name: 'Pipeline' }), stream, copy)
  await inspect('sql-running')
  await choose(/^Actions for/, 'Pause')
  await see(row(copy), 'paused')
  const id = await row(copy).getByRole('link').innerText()
  await choose(/^Actions for/, 'Terminate')
  await confirm(id, 'Terminate')
  await see(main, 'No query is running')
})

check("a live query shows which row was deleted, and a view's form counts lines as its editor does", async () => {
  const table = fresh('stock').replace('-', '_')
  await sql(`CREATE TABLE ${table} (id STRING PRIMARY KEY, item STRING) WITH (kafka_topic='${table}', value_format='JSON', partitions=1);
    INSERT INTO ${table} VALUES ('a1', 'teapot');`)
  await open('/queries')
  await run(`SELECT * FROM ${table} EMIT CHANGES;`)
  await see(output, 'teapot')
  await api('POST', `/topics/${table}/records`, { key: { type: 'text', text: 'a1' }, value: { type: 'null' } })
  await see(output, 'deleted a1 teapot')
  await click('Stop')

  await sql(`INSERT INTO ${table} VALUES ('a2', 'kettle');`)
  await run(`SUBSCRIBE ${table};`)
  await see(output, 'mz_diff', '1 a2 kettle')
  await api('POST', `/topics/${table}/records`, { key: { type: 'text', text: 'a2' }, value: { type: 'null' } })
  await see(output, '-1 a2 kettle')

  await open('/views?action=create-view')
  await field('Name').fill('misspelt')
  await field('Query').fill(`SELECT itme FROM ${table}`)
  await click('Create the view')
  await see(dialog.getByRole('alert'), 'line 1:8')
})
