// The messages page, with the topics of ../data.py.
import { deepStrictEqual, equal, match, ok } from 'node:assert'
import { readFileSync } from 'node:fs'
import { api, becomes, button, check, choose, click, clipboard, eventually, field, fresh, inspect, link, open, pick, press } from './browser.mjs'
import { onHeadwater, row, see } from './browser.mjs'
import { dialog, footer, main, MARKUP, page, panel, records } from './browser.mjs'

const grid = page.getByRole('grid')
const record = id => page.locator(`[data-record="${id}"]`)
const shownIds = () => records.evaluateAll(rows => rows.map(row => row.dataset.record))
const parameter = name => new URL(page.url()).searchParams.get(name)
/** The id of the last flight, which a double cannot hold exactly. */
const NEWEST_ID = '9007199254746992'

async function filter(text) {
  await field('Filter').fill(text)
  await press('Enter')
}

async function newTopic(partitions = 1) {
  const name = fresh('scratch')
  await api('POST', '/topics', { name, partitions })
  await eventually(() => api('GET', `/topics/${name}`))
  return name
}

async function download(format) {
  await choose('Share or download', 'Download')
  await pick(format)
  const [file] = await Promise.all([page.waitForEvent('download'), click('Download', dialog)])
  return readFileSync(await file.path())
}

check('the newest records open without a click, with fields as columns', async () => {
  await open('/topics/flights')
  await see(records.first(), NEWEST_ID)
  deepStrictEqual((await page.getByRole('columnheader').allInnerTexts()).slice(2), [
    'Key',
    'origin',
    'dest',
    'delay',
    'carrier',
    'Other fields',
  ])
  ok((await records.first().boundingBox()).y <= 212, 'the first record is too far down')
  await see(footer, '200 records of about 6,000')
  await page.getByRole('slider', { name: 'Timeline' }).waitFor()
  await inspect('messages')
  await grid.evaluate(element => element.scrollTo(0, 700))
  await see(grid, 'Flight v2 begins')
  await open('/topics/flights?partitions=5')
  await see(grid, 'billing has read partition 5 up to here')
})

check('the panel follows the keyboard and shows tree, text, bytes and a comparison', async () => {
  await open('/topics/flights')
  await records.first().waitFor()
  await press('j')
  await see(
    panel,
    `id ${NEWEST_ID}`,
    'Avro · Flight v2',
    'source tower',
    /planned "\d{4}-\d\d-\d\dT/,
    /Passed by.*archive/,
    /Not yet by.*reports/,
  )
  await inspect('record')
  await press('c')
  await eventually(async () => match(await clipboard(), new RegExp(`"id":\\s*${NEWEST_ID}`)))
  await click('Text', panel)
  await see(panel, `"id": ${NEWEST_ID}`)
  await click('Bytes', panel)
  await see(panel, 'schema id 2', '00 00 00 00 02')
  await inspect('record-bytes')
  await click('Compare', panel)
  await see(panel, 'Select another record')
  await press('j')
  await see(panel, `− id ${NEWEST_ID}`, '+ id 9007199254746991')
  await page.reload()
  await see(panel, '+ id 9007199254746991')
  await choose('Copy', 'kcat command')
  await eventually(async () => match(await clipboard(), /^kcat -C -b \S+ -t flights -p \d -o \d+ -c 1$/))
  await press('Escape')
  await panel.waitFor({ state: 'detached' })
})

check('Only writes the filter, and Column adds a column', async () => {
  await open('/topics/flights')
  await records.first().click()
  const id = panel.getByRole('listitem').filter({ hasText: NEWEST_ID })
  await click('Column', id)
  await page.getByRole('columnheader', { name: 'id', exact: true }).waitFor()
  await click('Only', id)
  await see(footer, '1 match in all 6,000 records')
  equal(await field('Filter').inputValue(), `value.id == ${NEWEST_ID}`)
  await click('Columns')
  await inspect('columns')
  await click('Choose automatically')
  await page.getByRole('columnheader', { name: 'id', exact: true }).waitFor({ state: 'detached' })
})

check('one field takes words, a key and CEL, completes names and marks errors', async () => {
  await open('/topics/flights')
  await records.first().waitFor()
  await press('/')
  await page.keyboard.type('value.del')
  await see(page.getByRole('listbox'), 'value.delay')
  await press('Tab')
  await page.keyboard.type(' > > 3')
  await page.locator('.wrong').waitFor()
  await inspect('filter-error')
  await filter('value.delay > 600')
  await see(footer, '1 match in all 6,000 records')
  await see(records, '853')
  await filter('hnl')
  await see(records.first().locator('mark'), 'HNL')
  await filter('key:N14228')
  await see(footer, '1 match in all 6,000 records')
  await open('/topics/flights?filter=key:N14228&key_partitions=true')
  await see(footer, /1 match in all [\d,]+ records of the key's partition/)
  await click('Search all partitions')
  await see(footer, '1 match in all 6,000 records')
  await filter('no-such-word')
  await see(main, 'No match in 6,000 records')
  await inspect('no-match')
  await page.goBack()
  await see(records, 'N14228')
})

check('scrolling reaches the oldest record and the newest again, with at most 5,000 rows', async () => {
  await open('/topics/flights')
  await records.first().waitFor()
  const scrollUntil = (top, id) =>
    eventually(async () => {
      await grid.evaluate((element, top) => element.scrollTo(0, top), top)
      ok((await grid.innerText()).includes(id), `${id} was not reached`)
    })
  await scrollUntil(1e7, '9007199254740993')
  await see(footer, '5,000 records')
  ok((await records.count()) < 60, 'rows outside the window are in the document')
  await scrollUntil(0, NEWEST_ID)
})

check('reading starts at an offset, a group, the oldest record or a time', async () => {
  await open('/topics/flights?partitions=5')
  await click('Newest')
  await page.getByLabel('From an offset').fill('500')
  await click('Go to the offset')
  await becomes(async () => (await shownIds()).slice(0, 2), ['5:500', '5:501'])
  const { y } = await record('5:500').boundingBox()
  await click('Earlier records')
  await record('5:499').waitFor({ state: 'attached' })
  equal((await record('5:500').boundingBox()).y, y, 'the rows moved')
  await click('From offset 500')
  await inspect('start')
  await click('Position of billing')
  await see(footer, '12 records')
  await click('At billing')
  await click('Oldest')
  await becomes(async () => (await shownIds())[0], '5:0')
  const bars = await page.getByRole('slider', { name: 'Timeline' }).boundingBox()
  await page.mouse.click(bars.x + bars.width / 2, bars.y + 20)
  await eventually(async () => ok(Number((await shownIds())[0].split(':')[1]) > 200 && parameter('start').startsWith('time:')))
  await page.mouse.down()
  await page.mouse.move(bars.x + bars.width * 0.6, bars.y + 20)
  await page.mouse.up()
  await eventually(() => ok(Number(parameter('to')) > Number(parameter('from'))))
  await records.first().waitFor()
})

check('Live adds records at the top and holds them while one is selected', async () => {
  await open('/topics/departures')
  await records.first().waitFor()
  const [before] = await shownIds()
  await press('l')
  await eventually(async () => ok(![before, undefined].includes((await shownIds())[0])))
  await press('j')
  await panel.waitFor()
  const [held] = await shownIds()
  await button(/^\d+ new$/).waitFor()
  equal((await shownIds())[0], held)
  await inspect('live')
  await click(/^\d+ new$/)
  await eventually(async () => ok((await shownIds())[0] !== held))
})

check('hostile strings, right-to-left text, binary keys and every format are shown as text', async () => {
  await open('/topics/difficult?start=oldest&record=0:0')
  await see(panel, MARKUP, '__proto__', 'binary ff00')
  equal(await page.locator('main img, main script').count(), 0)
  const expected = {
    2: 'مرحبا بالعالم \\u202egnp.exe\\u001b[31m',
    4: '0xff00fe0180',
    5: /9223372036854775807.*18446744073709551615/,
    6: 'tombstone',
    7: /null.*empty/,
    8: 'wind 12',
    9: 'name B12',
    10: 'wind 7',
    11: 'not decoded',
  }
  for (const [offset, text] of Object.entries(expected)) await see(record(`0:${offset}`), text)
  await inspect('difficult')
  await record('0:5').click()
  await see(panel, '0.10000000000000000001', 'legs 1 item')
  await record('0:11').click()
  await see(panel, 'Not decoded', '0a 7f')
  await record('0:8').click()
  await choose('MessagePack', 'Value as hex')
  await see(record('0:8'), '81a477696e640c')
})

check('a value of 1 MB is folded, and searched to its end', async () => {
  await open('/topics/difficult?filter=needle&record=0:3')
  await see(panel, 'items 63,000 items', 'last "needle"')
  await becomes(shownIds, ['0:3'])
  await click(/^items/, panel)
  await see(panel, 'item 0000099', 'Show more (62,900 left)')
  await click('Text', panel)
  await see(panel, /Show more \([01]\.\d+ MiB left\)/)
})

check('a compacted topic shows its gaps, its latest values and the history of a key', async () => {
  await eventually(async () => {
    await open('/topics/aircraft')
    await see(footer, 'newest first')
    match(await grid.innerText(), /\d+ offsets compacted/)
  })
  await record('0:52').click()
  await click('This key', panel)
  await see(panel, '2 records with this key', '− landings 1', '+ landings 2')
  await inspect('compacted')
  await choose('Committed records only', 'Latest value of each key')
  await becomes(shownIds, ['0:52', '0:50'])
})

if (onHeadwater)
  check('a key with versions has its history from the index, and is erased only as its preview showed it', async () => {
    const topic = fresh('accounts')
    const text = text => ({ type: 'text', text })
    const write = (key, value, headers) => api('POST', `/topics/${topic}/records`, { key: text(key), value: text(value), headers })
    await api('POST', '/topics', { name: topic, partitions: 1, settings: { 'headwater.key.versions': 'true' } })
    for (const [key, value] of [['ann', 'Oslo'], ['bob', 'Rome'], ['ann', 'Bern']]) await write(key, value)
    equal((await api('GET', `/topics/${topic}/records/0/0/history`)).scanned, null)

    await open(`/topics/${topic}?record=0:0&view=key`)
    await see(panel, '2 records with this key', /version 2.*Bern.*version 1/)
    await click('Erase this key…', panel)
    await see(dialog, 'This erases 2 records, up to version 2', 'Backups', 'Mirrors')
    await inspect('erase-key')

    await write('ann', 'Riga')
    await dialog.getByRole('textbox').fill(topic)
    await click('Erase the key', dialog)
    await see(dialog, 'The key has changed since the preview', 'This erases 3 records, up to version 3')
    equal((await api('GET', `/topics/${topic}/records/0/0`)).value.text, 'Oslo')

    await click('Erase the key', dialog)
    await see(dialog, 'Erased 3 records', /The erasure is (not )?complete/)
    await click('Close', dialog)
    await panel.waitFor({ state: 'detached' })
    await becomes(shownIds, ['0:4', '0:1'])

    await write('ann', 'Lima', [{ name: 'headwater-version', value: text('5') }])
    await open(`/topics/${topic}?record=0:5&view=key`)
    await see(panel, '1 record with this key', /version 5.*Lima.*version 4.*earlier records were erased/)
  })

check('aborted and open transactions are hidden, and labelled on request', async () => {
  await open('/topics/payments')
  await see(footer, '1 record')
  await becomes(shownIds, ['0:0'])
  await choose('Committed records only', 'With aborted')
  await see(row('refused'), 'aborted')
  await see(row('undecided'), 'open transaction')
  await inspect('transactional')
})

check('an empty topic waits live, and the form produces to the partition that it names', async () => {
  const topic = await newTopic(3)
  await open(`/topics/${topic}`)
  await see(main, 'Waiting for the first record')
  await inspect('empty-topic')
  await api('POST', `/topics/${topic}/records`, { key: { type: 'null' }, value: { type: 'text', text: 'from elsewhere' } })
  await see(records, 'from elsewhere')
  await press('p')
  await field('Key').fill('N14228')
  await field('Value format').selectOption('json')
  await field('Value').fill('{"n": ')
  await dialog.getByRole('alert').waitFor()
  await field('Value').fill('{"n": 9007199254740993}')
  await click('Add a header')
  await field('Name of header 1').fill('source')
  await field('Value of header 1').fill('form')
  await dialog.getByRole('alert').waitFor({ state: 'detached' })
  await see(dialog, /goes to partition \d/)
  const [, partition] = /goes to partition (\d)/.exec(await dialog.innerText())
  await press('Control+Enter')
  await see(dialog, `Written to partition ${partition}`)
  await click('Cancel')
  await see(panel, 'n 9007199254740993', 'source form')
  await api('DELETE', `/topics/${topic}`)
})

check("the form starts with the schema's example and checks against the schema", async () => {
  await open('/topics/flights?produce=new')
  await see(field('Value'), '"origin"', '"gate"')
  await inspect('produce')
  await field('Value').fill('{"origin": 5}')
  await see(dialog.getByRole('alert'), 'origin')
  ok(await button('Produce', dialog).isDisabled())
  await field('Value format').selectOption('json')
  await see(dialog, 'readers cannot decode this format')
})

check('a download that stops at its limit says that records remain', async () => {
  await open('/topics/flights')
  await choose('Share or download', 'Download')
  await field('Most records').fill('3')
  const [file] = await Promise.all([page.waitForEvent('download'), click('Download', dialog)])
  await see(dialog, 'The file is incomplete: it stops at the limit of 3, and more records remain.')
  const lines = readFileSync(await file.path(), 'utf8').trim().split('\n')
  deepStrictEqual(lines.map(line => JSON.parse(line).truncated), [undefined, undefined, true])
  await inspect('download-truncated')
})

check('copies, downloads and files keep every byte, and CSV has no formulas', async () => {
  const topic = await newTopic()
  const bytesOf = async (name, offset) => {
    const { key, value, headers } = await api('GET', `/topics/${name}/records/0/${offset}`)
    return [key.base64, value.base64, headers.map(header => [header.name, header.value.base64])]
  }
  await open('/topics/difficult?start=oldest')
  await record('0:4').click()
  await record('0:5').click({ modifiers: ['Shift'] })
  await see(footer, '2 records selected')
  await click('Produce again…')
  await field('To topic').fill(topic)
  await click('Produce', dialog)
  await see(page.getByRole('status'), 'Produced 2 records')
  deepStrictEqual(await bytesOf(topic, 0), await bytesOf('difficult', 4))
  const csv = (await download('CSV')).toString()
  ok(csv.includes('=1+1') && !/(^|,)"?=/m.test(csv), 'a cell starts with =')
  const buffer = await download('JSON Lines')

  await open(`/topics/${topic}?record=0:1`)
  await click('Produce again')
  await see(field('Value'), '18446744073709551615')
  await click('Produce', dialog)
  await see(dialog, 'at offset 2')
  deepStrictEqual(await bytesOf(topic, 2), await bytesOf('difficult', 5))
  await click('Cancel')
  await choose('More actions', 'Produce from a file')
  await field('File').setInputFiles({ name: 'difficult.jsonl', mimeType: 'application/octet-stream', buffer })
  await button('Produce 12 records').waitFor()
  await inspect('produce-file')
  await click('Produce 12 records')
  await see(footer, '15 records')
  for (const offset of [0, 4, 6, 7, 9]) deepStrictEqual(await bytesOf(topic, 3 + offset), await bytesOf('difficult', offset))
  await api('DELETE', `/topics/${topic}`)
})

check('a download of plain JSON is encoded with the chosen schema, or refused', async () => {
  const [plain, typed] = [await newTopic(), await newTopic()]
  const schema = JSON.stringify({ type: 'record', name: 'Count', fields: [{ name: 'n', type: 'int' }] })
  await api('POST', `/registry/subjects/${typed}-value/versions`, { schema })
  const importAfter = async text => {
    await api('POST', `/topics/${plain}/records`, { key: { type: 'null' }, value: { type: 'text', text } })
    await open(`/topics/${plain}`)
    const buffer = await download('JSON Lines')
    await open(`/topics/${typed}?produce=file`)
    await field('File').setInputFiles({ name: 'plain.jsonl', mimeType: 'application/octet-stream', buffer })
  }

  await importAfter('{"n":7}')
  await click('Produce 1 record')
  await dialog.waitFor({ state: 'detached' })
  const { value } = await api('GET', `/topics/${typed}/records/0/0`)
  deepStrictEqual([value.format, value.text], ['avro', '{"n":7}'])

  await importAfter('{"n":"seven"}')
  await see(dialog, 'the selected schema cannot encode it')
  ok(await button('Produce', dialog).isDisabled())
  for (const topic of [plain, typed]) await api('DELETE', `/topics/${topic}`)
})

check('a short range of another day is labelled with its seconds', async () => {
  const from = Date.UTC(2020, 0, 2, 17, 48, 5)
  await open(`/topics/flights?from=${from}&to=${from + 10_000}`)
  await see(main, '2 Jan 2020 17:48:05 to 17:48:15')
})

check('a tombstone for a copied key goes to the partition of the original', async () => {
  const topic = fresh('keyed')
  await api('POST', '/topics', { name: topic, partitions: 6 })
  // librdkafka puts this key into partition 3, and Java into partition 0.
  await api('POST', `/topics/${topic}/records`, { partition: 3, key: { type: 'text', text: 'c0' }, value: { type: 'text', text: 'v' } })
  await open(`/topics/${topic}?record=3:0`)
  await click('Produce again')
  await field('Value format').selectOption('null')
  await click('Produce', dialog)
  await see(dialog, 'partition 3 at offset 1')
  await api('DELETE', `/topics/${topic}`)
})

check('a key is deleted in every partition that has it', async () => {
  const topic = fresh('deleted')
  await api('POST', '/topics', { name: topic, partitions: 6 })
  for (const partition of [3, 5]) {
    await api('POST', `/topics/${topic}/records`, { partition, key: { type: 'text', text: 'c0' }, value: { type: 'text', text: 'v' } })
  }

  await open(`/topics/${topic}?record=3:0`)
  await click('Delete this key')
  await see(dialog, 'Every partition that has this key')
  await click('Produce', dialog)
  await see(dialog, 'at offset 1')

  for (const partition of [3, 5]) equal((await api('GET', `/topics/${topic}/records/${partition}/1`)).value.base64, null)
  await api('DELETE', `/topics/${topic}`)
})

check('a misspelt field in a filter is named', async () => {
  await open('/topics/flights?filter=value.dealy > 600')
  await see(main, 'have no field dealy')
  await inspect('unknown-field')
})

check('names stay readable in a window of 420 px', async () => {
  const size = page.viewportSize()
  await page.setViewportSize({ width: 420, height: 800 })
  try {
    for (const address of ['/topics', '/schemas', '/groups']) {
      await open(address)
      ok((await page.locator('tbody td').first().boundingBox()).width >= 150, address)
    }
    await open('/topics')
    await inspect('topics-420')
  } finally {
    await page.setViewportSize(size)
  }
})

check('a saved search appears in the sidebar', async () => {
  const name = fresh('Late')
  await open('/topics/flights?filter=value.delay > 600')
  await choose('Share or download', 'Save this search')
  await field('Name').fill(name)
  await click('Save')
  await link('Overview').click()
  await link(name).click()
  await see(footer, '1 match')
  await choose('Share or download', 'Delete this saved search')
  await click('Delete', dialog)
  await link(name).waitFor({ state: 'detached' })
})

check('a saved search whose topic is gone can be deleted', async () => {
  const [name, topic] = [fresh('Orphan'), await newTopic()]
  await api('PUT', '/saved', { name, topic, query: 'filter=a' })
  await api('DELETE', `/topics/${topic}`)
  await open('/')
  await link(name).click()
  await click(`Delete the saved search ${name}`)
  await link(name).waitFor({ state: 'detached' })
})

check('on a phone a record has two lines and the panel is a page', async () => {
  await page.setViewportSize({ width: 420, height: 800 })
  await open('/topics/flights')
  equal((await records.first().boundingBox()).height, 48)
  if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/messages-phone.png` })
  await records.first().click()
  ok((await panel.boundingBox()).width > 360)
})
