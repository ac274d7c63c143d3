// A pipeline from PostgreSQL through a view back into PostgreSQL, created, changed and dropped with the forms alone.
import { ok } from 'node:assert'
import { execFileSync } from 'node:child_process'
import { api, becomes, button, check, choose, click, confirm, dialog, eventually, field, inspect, link, main, MARKUP, offered, open, page, see } from './browser.mjs'

const [psql, ...options] = JSON.parse(process.env.PSQL)
const database = input => execFileSync(psql, options, { input, encoding: 'utf8' }).trim()
const ADDRESS = `127.0.0.1:${process.env.DATABASE_PORT}/postgres`
/** Every character of it means something in a URL or in SQL. */
const PASSWORD = "hunter'2@/:?#%;${a}"
const REVENUE = 'SELECT c.name, SUM(o.total) AS total FROM customers c JOIN orders o ON o.customer = c.id GROUP BY c.name'

database(`
  CREATE USER app SUPERUSER PASSWORD $p$${PASSWORD}$p$;
  CREATE TABLE customers (id INT PRIMARY KEY, name TEXT);
  CREATE TABLE orders (id INT PRIMARY KEY, customer INT, total NUMERIC(10, 2));
  CREATE TABLE "Odd ""one""; --" (id INT PRIMARY KEY);
  INSERT INTO customers VALUES (1, 'ann'), (2, '${MARKUP}');
  INSERT INTO orders VALUES (1, 1, 100.00), (2, 1, 25.92), (3, 2, 6.50);
  INSERT INTO "Odd ""one""; --" VALUES (7)`)

const statement = dialog.getByRole('figure', { name: 'Statement' })
const state = page.getByRole('region', { name: 'State' })
const rows = page.getByRole('region', { name: 'Rows' })
const graph = page.getByRole('figure', { name: 'Pipeline' })
const rowOf = (table, name) => page.getByRole('table', { name: table }).getByRole('row').filter({ has: link(name) })

/** Runs a form, once it shows this statement. */
async function run(verb, text) {
  await see(statement, text)
  await click(verb, dialog)
  await dialog.waitFor({ state: 'detached' })
}

async function mustHidePassword() {
  ok(!`${await page.locator('body').innerText()} ${page.url()}`.includes('hunter'), 'the page shows the password')
}

check('a form creates a source, shows its statement without the password, and keeps a refusal in place', async () => {
  await open('/views')
  await see(main, 'No sources, views or sinks yet')
  await inspect('views-empty')
  await click('Create source')
  await field('Name').fill('shop')
  await field('Database URL').fill(`postgresql://app:${encodeURIComponent(PASSWORD)}@${ADDRESS}`)
  await field('Table 1').fill('customers')
  await becomes(() => field('Database URL').inputValue(), `postgresql://${ADDRESS}`)
  await click('Add a table')
  await field('Table 2').fill('absent')
  await click('Create the source')
  await see(dialog.getByRole('alert'), 'absent')
  await mustHidePassword()
  await inspect('views-create-source')

  await field('Table 2').fill(' public.orders ')
  await run('Create the source', `CREATE SOURCE SHOP FROM 'postgresql://app:********@${ADDRESS}' FOR TABLES (customers, public.orders);`)
  await see(state, 'The source is running', 'Delay', /Retained log \d/, 'Rows 5')
  await see(rowOf('Tables', 'ORDERS'), 'public.orders', 'shop.public.orders', /\b3 none/)
  await see(main, `FROM 'postgresql://${ADDRESS}' FOR TABLES (public.customers, public.orders);`)
  await mustHidePassword()
})

check('the name of a table stays text when a source adds and drops it', async () => {
  await choose('More actions', 'Add tables')
  await field('Table 1').fill('Odd "one"; --')
  await field('SQL name 1').fill('group')
  await run('Add the tables', 'ALTER SOURCE SHOP ADD TABLES ("Odd ""one""; --" AS `GROUP`);')
  await see(rowOf('Tables', 'GROUP'), 'Odd "one"; --', /\b1 none/)

  await choose('More actions', 'Drop tables')
  await dialog.getByRole('checkbox', { name: 'GROUP' }).check()
  await dialog.getByRole('checkbox', { name: 'Also delete' }).check()
  await see(statement, 'ALTER SOURCE SHOP DROP TABLES (`GROUP`) DELETE TOPICS;')
  await confirm('SHOP', 'Drop the tables')
  await rowOf('Tables', 'GROUP').waitFor({ state: 'detached' })
})

check('forms create a view and its sink, and the list has the whole pipeline', async () => {
  await open('/views?action=create-view')
  await field('Name').fill('revenue')
  await field('Query').fill(`${REVENUE}; DROP SOURCE shop`)
  await see(dialog.getByRole('alert'), 'one query')
  ok(await button('Create the view').isDisabled(), 'runs two statements')
  await field('Query').fill(`${REVENUE}; -- by customer`)
  await inspect('views-create-view')
  await run('Create the view', `CREATE MATERIALIZED VIEW REVENUE AS ${REVENUE};`)
  await see(state, 'The view is current', /Age \d/, 'Rows 2', 'Reads CUSTOMERS, ORDERS')
  await see(rows, '125.92', MARKUP)

  await choose('More actions', 'Create a sink')
  await field('Name').fill('report')
  await field('Database URL').fill(`postgresql://${ADDRESS}`)
  await field('User').fill('app')
  await field('Password').fill(PASSWORD)
  await field('Table').fill('Report')
  await inspect('views-create-sink')
  await run('Create the sink', `CREATE SINK REPORT FROM REVENUE INTO 'postgresql://app:********@${ADDRESS}' TABLE "Report";`)
  await see(state, 'The sink is running', 'Reads REVENUE')
  await eventually(() => ok(database(`SELECT total FROM "Report" WHERE name = 'ann'`) === '125.92', 'the sink lacks the total'))
  await mustHidePassword()
  await inspect('views-sink')

  await link('Sources and views').click()
  await see(rowOf('Sources', 'SHOP'), 'running', 'REVENUE')
  await see(rowOf('Views', 'REVENUE'), 'current', /\b2 CUSTOMERS, ORDERS REPORT/)
  await see(rowOf('Sinks', 'REPORT'), 'running', 'REVENUE Report')
  await inspect('views')
})

check("a sink's dropped table is repaired from its menu", async () => {
  database('DROP TABLE "Report"')
  await open('/views/sink/REPORT')
  await choose('More actions', 'Repair')
  await run('Repair', 'ALTER SINK REPORT REPAIR;')
  await eventually(() => ok(database('SELECT COUNT(*) FROM "Report"') === '2', 'the table lacks rows'))
  await see(state, 'The sink is running')
})

check('a paused source stops its view on every page, and the menus offer only what works', async () => {
  await open('/views')
  await becomes(() => offered('Actions for view REVENUE'), ['Replace', 'Refresh', 'Pause', 'Create a sink'])
  await choose('Actions for source SHOP', /^\s*Pause/)
  await inspect('views-pause')
  await run('Pause', 'ALTER SOURCE SHOP PAUSE;')
  await see(rowOf('Sources', 'SHOP'), 'paused')
  await see(rowOf('Views', 'REVENUE'), 'stopped', /source SHOP is paused/)
  await becomes(() => offered('Actions for view REVENUE'), ['Replace', 'Pause', 'Create a sink'])
  await becomes(() => offered('Actions for source SHOP'), ['Resume', 'Add tables', 'Drop tables', 'Refresh the columns', 'Change the URL'])
  await click('Actions for view REVENUE')
  await see(page.locator('[role=menu]:visible'), 'It is used by the sink REPORT')
  await inspect('views-stopped')

  await open('/views/view/REVENUE?action=drop&on=view:REVENUE')
  await see(dialog, 'It is used by the sink REPORT')
  await open('/pipeline')
  await see(graph, 'View stopped REVENUE', 'of log retained')
  await open('/queries')
  await see(main, 'view, stopped')
  await open('/queries/running')
  await see(page.getByRole('row').filter({ hasText: 'CMV_REVENUE' }), 'stopped')
  await open('/topics/REVENUE')
  await see(main, 'belongs to the view REVENUE, which is stopped')

  await open('/views/source/SHOP')
  await click('Resume')
  await run('Resume', 'ALTER SOURCE SHOP RESUME;')
  await see(state, 'The source is running')
})

check('a view is paused, resumed, refreshed and replaced, and its sink follows', async () => {
  await open('/views/view/REVENUE')
  await choose('More actions', 'Pause')
  await run('Pause', /PAUSE CMV_REVENUE_\d+;/)
  await see(state, 'The view is stopped', 'paused')
  database('INSERT INTO orders VALUES (4, 1, 1.00)')
  await click('Resume')
  await run('Resume', /RESUME CMV_REVENUE_\d+;/)
  await choose('More actions', 'Refresh')
  await run('Refresh', 'REFRESH MATERIALIZED VIEW REVENUE;')
  await see(rows, '126.92')

  await click('Replace')
  await see(field('Query'), REVENUE)
  const counted = REVENUE.replace(' FROM', ', COUNT(*) AS orders FROM')
  await field('Query').fill(counted)
  await inspect('views-replace')
  await run('Replace the view', `CREATE OR REPLACE MATERIALIZED VIEW REVENUE AS ${counted};`)
  await see(rows, 'ORDERS', 'ann 126.92 3')
  await see(state, 'The view is current', 'Used by REPORT')
  await eventually(() => ok(database(`SELECT orders FROM "Report" WHERE name = 'ann'`) === '3', 'the sink lacks the new column'))
  await inspect('views-view')
})

check('a view shows the rows that it cannot compute, and its damage can be acknowledged', async () => {
  await open('/views?action=create-view')
  await field('Name').fill('order')
  await field('Query').fill('SELECT id, 10 / (id - 1) AS share FROM customers')
  await run('Create the view', 'CREATE MATERIALIZED VIEW `ORDER` AS')
  await see(state, 'Warning: The view ORDER has rows that it cannot compute')
  await inspect('views-damage')
  await choose('More actions', 'Acknowledge the damage')
  await run('Acknowledge the damage', /ACKNOWLEDGE CMV_ORDER_\d+;/)
  await see(state, 'Acknowledged:')

  await choose('More actions', 'Drop')
  await see(statement, 'DROP MATERIALIZED VIEW `ORDER`;')
  await confirm('ORDER', 'Drop the view')
  await see(main, '1 source · 1 view · 1 sink')
})

check('a source gets another password, and shows a gap at its table until that is acknowledged', async () => {
  await open('/views/source/SHOP')
  database("ALTER USER app PASSWORD 'hunter3'")
  await choose('More actions', 'Change the URL')
  await becomes(() => field('Password').inputValue(), '')
  await field('User').fill('app')
  await field('Password').fill('hunter3')
  await run('Change the URL', `ALTER SOURCE SHOP SET URL 'postgresql://app:********@${ADDRESS}';`)

  database('ALTER TABLE orders ADD twice INT GENERATED ALWAYS AS (id * 2) STORED; INSERT INTO orders VALUES (5, 2, NULL)')
  await see(state, 'with 1 gap')
  await see(rowOf('Tables', 'ORDERS'), '1 gap')
  await see(rowOf('Tables', 'CUSTOMERS'), 'none')
  await inspect('views-source')
  await link('REVENUE', state).click()
  await see(state, 'The view is behind', 'gap')
  await page.goBack()
  await click('Acknowledge…')
  await click('Acknowledge', dialog)
  await see(rowOf('Tables', 'ORDERS'), 'none')

  await open('/views/sink/REPORT?action=set-url&on=sink:REPORT')
  await field('User').fill('app')
  await field('Password').fill('hunter3')
  await run('Change the URL', 'ALTER SINK REPORT SET URL')
})

check('damage to an owned topic or connector names the right statement, and needs consent', async () => {
  await open('/topics/shop.public.orders')
  await see(main, 'belongs to the source SHOP')
  await choose('More actions', 'Delete the topic')
  await see(dialog, 'ALTER SOURCE SHOP DROP TABLES (ORDERS) DELETE TOPICS')
  await dialog.getByRole('textbox').fill('shop.public.orders')
  ok(await button('Delete the topic', dialog).isDisabled(), 'the name alone deletes an owned topic')
  await inspect('views-topic-delete')

  await open('/topics/REVENUE?produce=new')
  await see(dialog, 'DROP MATERIALIZED VIEW REVENUE DELETE TOPIC', 'Partition')
  ok(await button('Produce', dialog).isDisabled(), 'produces without consent')
  await inspect('views-topic-produce')
  await dialog.getByRole('checkbox', { name: 'Produce anyway' }).check()
  await field('Key').fill('manual')
  await click('Produce', dialog)
  await see(dialog, 'Written to partition 0')

  await open('/connectors/report')
  await see(main, 'belongs to the sink REPORT')
  await choose('More actions', 'Delete only the connector')
  await see(dialog, 'DROP SINK REPORT')
  await dialog.getByRole('textbox').fill('report')
  ok(await button('Delete the connector', dialog).isDisabled(), 'the name alone deletes an owned connector')
  await inspect('views-connector-delete')
  await dialog.getByRole('checkbox').check()
  await click('Delete the connector', dialog)
  await dialog.waitFor({ state: 'detached' })

  await open('/views')
  await see(rowOf('Sinks', 'REPORT'), 'missing', 'is not in Connect')
  await becomes(() => offered('Actions for sink REPORT'), ['Drop'])
})

check('the pipeline is dropped from its end, with its topics and its slot', async () => {
  await open('/views')
  await choose('Actions for sink REPORT', 'Drop')
  await see(statement, 'DROP SINK REPORT;')
  await confirm('REPORT', 'Drop the sink')
  await see(main, 'Warning: The connector was already deleted')
  await inspect('views-warning')
  await click('Dismiss')

  await open('/queries/running')
  await choose(/^Actions for/, 'Drop the view')
  await dialog.getByRole('checkbox', { name: 'Also delete' }).check()
  await see(statement, 'DROP MATERIALIZED VIEW `REVENUE` DELETE TOPIC;')
  await confirm('REVENUE', 'Drop the view')

  await open('/connectors/shop')
  await see(main, 'belongs to the source SHOP')
  await choose('More actions', 'Drop the source')
  await dialog.getByRole('checkbox', { name: 'Also delete' }).check()
  await see(statement, 'DROP SOURCE SHOP DELETE TOPICS;')
  await inspect('views-drop')
  await confirm('SHOP', 'Drop the source')
  await see(main, 'No sources, views or sinks yet')

  await becomes(async () => (await api('GET', '/names')).topics.filter(name => /^(shop\.public|REVENUE)/.test(name)), [])
  ok(database('SELECT COUNT(*) FROM pg_replication_slots') === '0', 'the slot stays')
})

check('the produce form keeps a key in its partition, and says when it is unsure', async () => {
  // The key ann was written with CRC-32. murmur2, which the other half of the keys has, would choose partition 2.
  await open('/topics/mixed?produce=new')
  await field('Key').fill('ann')
  await field('Value').fill('new')
  await click('Produce', dialog)
  await see(dialog, 'Written to partition 3')
  ok(!(await dialog.getByRole('alert').count()), 'warns of a key that it has found')

  await field('Key').fill('eve')
  await click('Produce', dialog)
  await see(dialog.getByRole('alert'), 'do not identify one partitioner')
  await inspect('produce-unsure')
})
