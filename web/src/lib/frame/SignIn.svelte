<script lang="ts">
  import { base } from '$app/paths'
  import { page } from '$app/state'
  import { withQuery } from '$lib/address'
  import { Action } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import type { SessionDetails } from '$lib/api/types'
  import Choice from '$lib/ui/Choice.svelte'
  import Field from '$lib/ui/Field.svelte'
  import Text from '$lib/ui/Text.svelte'
  import Logo from './Logo.svelte'

  let { session, onsignin }: { session?: SessionDetails; onsignin: () => Promise<void> } = $props()

  const action = new Action()
  let method = $state<'password' | 'token'>('password')
  let user = $state('')
  let password = $state('')
  let token = $state('')
  let wantsForm = $state(false)

  const returnPage = $derived(page.url.pathname.slice(base.length) + page.url.search)
  const signOn = $derived(session?.sign_on_url && withQuery(session.sign_on_url, { page: returnPage }))

  function submit(event: Event) {
    event.preventDefault()
    action.run(() => api.signIn(method === 'token' ? { token: token.trim() } : { user, password }).then(onsignin))
  }
</script>

<svelte:head><title>Sign in · Headwater</title></svelte:head>

<main>
  <form class="stack" onsubmit={submit}>
    <Logo size={28} />
    <div>
      <h1>Sign in to the console</h1>
      <p class="muted">You act with the rights of your Kafka user.</p>
    </div>
    {#if signOn}
      {#if session?.sign_on_failure}<p class="bad failure" role="alert"><Text text={session.sign_on_failure} /></p>{/if}
      <a class={['button', { primary: !wantsForm }]} href={signOn} rel="external">Continue with single sign-on</a>
    {/if}
    {#if signOn && !wantsForm}
      <button type="button" class="link" onclick={() => (wantsForm = true)}>Use a password or a token</button>
    {:else}
      <Choice
        label="Method"
        options={[
          ['password', 'Password'],
          ['token', 'OAuth token'],
        ]}
        bind:value={method}
      />
      {#if method === 'password'}
        <Field label="User">
          <input bind:value={user} autocomplete="username" autocapitalize="off" required {@attach input => input.focus()} />
        </Field>
        <Field label="Password"><input bind:value={password} type="password" autocomplete="current-password" required /></Field>
      {:else}
        <Field label="Token"><textarea class="mono" bind:value={token} rows="4" spellcheck="false" required></textarea></Field>
      {/if}
      {#if action.error}<p class="bad" role="alert"><Text text={action.error.message} /></p>{/if}
      <button class="button primary" disabled={action.running}>Sign in</button>
      {#if method === 'password'}
        <p class="note">
          <code>start --secure</code> creates the user <b>admin</b>. Its password is in <code>client.properties</code> in the data directory.
        </p>
      {/if}
    {/if}
  </form>
</main>

<style>
  main {
    min-height: 100dvh;
    padding: 16vh 16px 16px;
    background: var(--panel);
  }
  .failure {
    overflow-wrap: anywhere;
  }
  .link {
    text-align: center;
  }
  form {
    gap: 16px;
    max-width: 400px;
    margin: auto;
    padding: 32px;
    border: 1px solid var(--line);
    border-radius: 10px;
    background: var(--bg);
  }
</style>
