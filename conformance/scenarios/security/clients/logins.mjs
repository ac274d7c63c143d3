// The clients of Node; see every_client.py. Neither knows delegation tokens.
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { setTimeout } from 'node:timers/promises'

const packages = process.env.HEADWATER_NODE + '/node_modules/'
const { Kafka, logLevel } = createRequire(packages)('kafkajs')
const { Admin } = await import(packages + '@platformatic/kafka/dist/index.js')
const PATIENCE_MS = 15_000

const clients = {
  async kafkajs (address, ssl, login) {
    const sasl = login && { ...login, oauthBearerProvider: async () => ({ value: login.password }) }
    const options = { brokers: [address], ssl, sasl, retry: { retries: 0 }, connectionTimeout: PATIENCE_MS, logLevel: logLevel.NOTHING }
    const admin = new Kafka(options).admin()
    await admin.connect()
    await admin.listTopics()
  },
  async platformatic (address, tls, login) {
    const sasl = login && { ...login, token: login.password }
    await new Admin({ clientId: 'logins', bootstrapBrokers: [address], tls, sasl, retries: 0, connectTimeout: PATIENCE_MS }).listTopics()
  }
}

const words = error => error ? [error.message, error.response?.errorMessage, ...[error.cause, ...error.errors ?? []].map(words)].join(' ') : ''

for (const [name, client] of Object.entries(clients)) {
  for (const it of JSON.parse(readFileSync(process.argv[2])).filter(it => !it.delegated)) {
    const own = it.certificate ? readFileSync(it.certificate) : undefined
    const login = it.mechanism ? { mechanism: it.mechanism, username: it.user, password: it.secret } : undefined
    const outcome = client(it.address, { ca: readFileSync(it.ca), cert: own, key: own }, login).then(() => 'served', words)
    console.log([name, it.name, await Promise.race([outcome, setTimeout(PATIENCE_MS, 'no answer')])].join('\t'))
  }
}
process.exit(0)
