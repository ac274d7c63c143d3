// The SQL pages: the editor, live results, and the running queries.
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
