<script lang="ts">
  import '$lib/styles/tokens.css'
  import '$lib/styles/base.css'
  import { connection } from '$lib/api/connection.svelte'
  import { Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import Frame from '$lib/frame/Frame.svelte'
  import SignIn from '$lib/frame/SignIn.svelte'
  import { applyPreferences } from '$lib/preferences.svelte'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import { dropRepetition } from '$lib/ui/forms'
  import Toast from '$lib/ui/Toast.svelte'

  let { children } = $props()

  const session = new Resource(api.session)
  $effect(applyPreferences)

  async function signedIn() {
    await session.refresh()
    connection.signedOut = false
  }
</script>

<svelte:window onclickcapture={dropRepetition} onkeydowncapture={dropRepetition} />

{#if connection.signedOut || (session.data?.sign_in_required && !session.data.user)}
  <SignIn session={session.data} onsignin={signedIn} />
{:else if session.data}
  <Frame session={session.data}>{@render children()}</Frame>
{:else if session.error}
  <main><ErrorNote what="Could not open the console" error={session.error} retry={() => session.refresh()} /></main>
{/if}
<Toast />
