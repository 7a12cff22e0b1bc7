// usage: node oidc-provider.mjs NPM_PREFIX PORT CERTIFICATE KEY WEB_UI_URL
// Accepts any name and password. Each user is in the group NAME-group.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';

const [prefix, port, certificate, key, address] = process.argv.slice(2);
const { default: Provider } = await import(`${prefix}/node_modules/oidc-provider/lib/index.js`);
const provider = new Provider(`https://localhost:${port}`, {
  clients: [{
    client_id: 'monitor',
    client_secret: 'secret',
    redirect_uris: [`${address}signin-oidc`],
    backchannel_logout_uri: `${address}signout-oidc`,
    backchannel_logout_session_required: true,
  }],
  features: { backchannelLogout: { enabled: true } },

  // The provider does not connect to loopback addresses, so it prints its requests and the test delivers them.
  fetch: async (url, { body }) => {
    console.log(`POST ${url} ${body} END`);
    return new Response();
  },
  claims: { openid: ['sub'], profile: ['preferred_username'], email: ['email', 'email_verified'], groups: ['groups'] },
  findAccount: (_, id) => ({
    accountId: id,
    claims: () => ({ sub: id, preferred_username: id, groups: [`${id}-group`], email: `${id}@example.org`, email_verified: id !== 'eve' }),
  }),
});

// The development pages import a font from the internet.
provider.use(async (context, next) => {
  context.set('Content-Security-Policy', "style-src 'unsafe-inline'");
  await next();
});
createServer({ cert: readFileSync(certificate), key: readFileSync(key) }, provider.callback())
  .listen(Number(port), '127.0.0.1', () => console.log('listening'));
