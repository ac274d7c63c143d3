// Runs the Headwater binary of this package as a temporary broker. It is CommonJS, so that Jest can load it too.
'use strict'

const { execFile, spawn } = require('node:child_process')
const { randomBytes } = require('node:crypto')
const { once } = require('node:events')
const fs = require('node:fs')
const { tmpdir } = require('node:os')
const { join } = require('node:path')
const { createInterface } = require('node:readline')

const START = ['start', '--ephemeral', '--with-parent', '--quiet', '--listen', '127.0.0.1:0', '--services', '127.0.0.1:0', '--port-file', '-']

/** The binary of this platform's package. */
function binary() {
  const name = `headwater-${process.platform}-${process.arch}`
  try {
    return require.resolve(`${name}/bin/headwater`)
  } catch (cause) {
    throw new Error(`The package ${name} has the binary for this platform. Install its file together with that of headwater.`, { cause })
  }
}

/**
 * @param {NodeJS.ProcessEnv} env
 * @param {string[]} args
 * @returns {Promise<string>}
 */
function run(env, args, stdin = '') {
  return new Promise((resolve, reject) => {
    const child = execFile(binary(), args, { env, maxBuffer: Infinity }, (error, stdout) => (error ? reject(error) : resolve(stdout)))
    // A command that ends without reading its input closes the pipe. Its exit code is the result.
    child.stdin?.on('error', () => {}).end(stdin)
  })
}

/** @type {typeof import('./types').startBroker} */
async function startBroker({ topics = [], faults = [], settings = {} } = {}) {
  const program = binary()
  const options = [
    ...topics.map((topic) => `--topic=${topic}`),
    ...faults.map((fault) => `--fault=${fault}`),
    ...Object.entries(settings).map(([name, value]) => `--override=${name}=${value}`)
  ]
  // With its own run directory, the broker is hidden from the developer's `headwater` commands.
  const directory = fs.mkdtempSync(join(tmpdir(), 'headwater-run-'))
  const env = { ...process.env, HEADWATER_RUN_DIR: directory, HEADWATER_CLIENT_CONFIG: undefined }
  // Without a launcher between them, --with-parent watches the test process.
  const broker = spawn(program, [...START, ...options], { env, stdio: ['ignore', 'pipe', 'pipe'] })
  let log = ''
  broker.stderr.setEncoding('utf8').on('data', (text) => (log += text))
  const closed = once(broker, 'close').finally(() => fs.rmSync(directory, { recursive: true, force: true }))
  const stop = async () => {
    broker.kill()
    await closed
  }
  try {
    const [port] = await Promise.race([once(createInterface({ input: broker.stdout }), 'line'), closed.then(() => [])])
    if (!port) throw new Error(`The broker did not start: ${log.trim()}`)
    const bootstrapServers = `127.0.0.1:${port}`
    const [{ services, metrics }] = JSON.parse(await run(env, ['list', '--format', 'json']))
    const schemaRegistryUrl = `${services}/registry`
    // Inherited values would send the commands of `run` to the developer's own servers.
    Object.assign(env, { BOOTSTRAP_SERVERS: bootstrapServers, SCHEMA_REGISTRY_URL: schemaRegistryUrl })
    Object.assign(env, { KAFKA_CONNECT_URL: `${services}/connect`, KSQL_URL: `${services}/sql` })
    const createTopic = async (partitions = 1) => {
      const name = `test-${randomBytes(6).toString('hex')}`
      await run(env, ['topics', 'create', `${name}:${partitions}`])
      return name
    }
    const injectedFaults = async () => {
      if (!metrics) throw new Error('Faults are counted in the metrics, and headwater.metrics.listener is off.')
      const text = await (await fetch(`http://${metrics}/metrics`)).text()
      const samples = text.matchAll(/^headwater_faults_injected_total\{rule="(.*)"\} (\d+)$/gm)
      return Object.fromEntries([...samples].map(([, rule, count]) => [rule, Number(count)]))
    }
    return { bootstrapServers, schemaRegistryUrl, consoleUrl: services, createTopic, injectedFaults, run: run.bind(null, env), log: () => log, stop }
  } catch (error) {
    await stop()
    throw error
  }
}

module.exports = { binary, startBroker }
