// Keeps a copy of a result with node-postgres: follow.js URL,… QUERY. See ../subscriptions.py.
const { Client } = require('pg')

const [urls, query] = [process.argv[2].split(','), process.argv[3]]
const result = new Map()
let position = null

async function readSomeCommits(client) {
  await client.connect()
  await client.query('BEGIN')
  await client.query(`DECLARE c CURSOR FOR SUBSCRIBE (${query}) WITH (PROGRESS, SNAPSHOT ${!position}) AS OF $2`, ['ann', position])

  for (let pending = [], marks = 0; marks < 4; ) {
    const { rows } = await client.query("FETCH 100 c WITH (timeout = '50ms')")
    for (const { mz_timestamp, mz_progressed, mz_diff, ...row } of rows) {
      if (!mz_progressed) {
        pending.push([Object.values(row).join(' '), Number(mz_diff)])
        continue
      }
      for (const [line, diff] of pending.splice(0)) result.set(line, (result.get(line) ?? 0) + diff)
      position = mz_timestamp
      marks++
      console.log([...result].filter(([, count]) => count).map(([line, count]) => (count === 1 ? line : `${line} x${count}`)).join('|'))
    }
  }
}

async function main() {
  for (let turn = 0; ; turn++) {
    const client = new Client({ connectionString: urls[turn % urls.length] }).on('error', () => {})
    await readSomeCommits(client).catch(error => {
      if (error.severity && !/^5[78]/.test(error.code)) throw error
      return new Promise(resolve => setTimeout(resolve, 200))
    })
    await client.end()
  }
}
main()
