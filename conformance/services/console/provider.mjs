// An OpenID provider for tests: node provider.mjs ISSUER REDIRECT_URI CLIENT_SECRET. It is strict about what a client must send.
// `PUT /control` replaces the members of `control`, which make it issue other tokens.
import { createHash, generateKeyPairSync, randomUUID, sign } from 'node:crypto'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

const [issuer, redirectUri, secret] = process.argv.slice(2)
const CLIENT = 'headwater'
const GROUPS = { ann: ['/ops'], bob: ['/ops', '/interns'] }
const [key, otherKey] = [0, 1].map(() => generateKeyPairSync('ec', { namedCurve: 'P-256' }))
const DEFAULTS = { seconds: 300, idClaims: {}, accessClaims: {}, wrongKey: false, opaque: false, revoked: false }
let control = DEFAULTS
const counts = { refreshes: 0, reuses: 0 }
const codes = new Map()
const refreshTokens = new Map()

function jwt(user, claims, { privateKey }) {
  const iat = Math.floor(Date.now() / 1000)
  const usual = { iss: issuer, aud: CLIENT, sub: `id-${user}`, preferred_username: user, groups: GROUPS[user], iat, exp: iat + control.seconds }
  const signed = [{ alg: 'ES256' }, { ...usual, ...claims }].map(part => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
  return `${signed}.${sign('sha256', Buffer.from(signed), { key: privateKey, dsaEncoding: 'ieee-p1363' }).toString('base64url')}`
}

function store(map, value) {
  const id = randomUUID()
  map.set(id, value)
  return id
}

function take(map, id) {
  const value = map.get(id)
  map.delete(id)
  return value
}

function redeem(form) {
  if (form.grant_type === 'refresh_token') {
    const grant = take(refreshTokens, form.refresh_token)
    counts[grant ? 'refreshes' : 'reuses']++
    return !control.revoked && grant
  }
  const grant = take(codes, form.code)
  const challenge = createHash('sha256').update(form.code_verifier).digest('base64url')
  return form.redirect_uri === redirectUri && grant?.code_challenge === challenge && grant
}

const ROUTES = {
  'GET /.well-known/openid-configuration': () => [
    200,
    { issuer, authorization_endpoint: `${issuer}/authorize?tenant=a`, token_endpoint: `${issuer}/token`, jwks_uri: `${issuer}/keys` },
  ],
  'GET /keys': () => [200, { keys: [key.publicKey.export({ format: 'jwk' })] }],
  'GET /authorize': () => [200, '<form method="post"><input name="username"><input name="password"><button>Sign In</button></form>'],
  'POST /authorize'({ query, form }) {
    const expected = { tenant: 'a', response_type: 'code', client_id: CLIENT, redirect_uri: redirectUri, code_challenge_method: 'S256' }
    if (Object.entries(expected).some(([name, value]) => query[name] !== value)) return [400, 'invalid request']
    const result = form.username ? { code: store(codes, { ...query, user: form.username }) } : { error: 'access_denied' }
    return [303, '', { location: `${redirectUri}?${new URLSearchParams({ ...result, state: query.state })}` }]
  },
  'POST /token'({ form, headers }) {
    if (headers.authorization !== `Basic ${btoa(`${CLIENT}:${encodeURIComponent(secret)}`)}`) return [401, { error: 'invalid_client' }]
    const grant = redeem(form)
    if (!grant) return [400, { error: 'invalid_grant' }]
    const id_token = jwt(grant.user, { nonce: grant.nonce, ...control.idClaims }, control.wrongKey ? otherKey : key)
    const access_token = control.opaque ? randomUUID() : jwt(grant.user, control.accessClaims, key)
    return [200, { id_token, access_token, refresh_token: store(refreshTokens, grant), token_type: 'Bearer' }]
  },
  'PUT /control': ({ body }) => [200, (control = { ...DEFAULTS, ...JSON.parse(body) })],
  'GET /counts': () => [200, counts],
}

const { hostname, port } = new URL(issuer)
createServer(async (request, response) => {
  const url = new URL(request.url, issuer)
  const body = await text(request)
  const [query, form] = [url.searchParams, new URLSearchParams(body)].map(Object.fromEntries)
  const [status, content, headers] = ROUTES[`${request.method} ${url.pathname}`]?.({ query, form, body, headers: request.headers }) ?? [404, '']
  const isPage = typeof content === 'string'
  response.writeHead(status, { 'content-type': isPage ? 'text/html' : 'application/json', ...headers })
  response.end(isPage ? content : JSON.stringify(content))
}).listen(port, hostname)
