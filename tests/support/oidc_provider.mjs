// SPDX-License-Identifier: GPL-3.0-or-later
// The server of oidc_provider.py. Its argument is the file with its settings.
import crypto from "node:crypto";
import fs from "node:fs";
import http from "node:http";
import https from "node:https";
import { text } from "node:stream/consumers";

const read = () => JSON.parse(fs.readFileSync(process.argv[2], "utf8"));
const settings = read();
const { default: Provider } = await import(settings.library);

const provider = new Provider(settings.issuer, {
    clients: settings.clients,
    clientDefaults: { id_token_signed_response_alg: settings.algorithm },
    enabledJWA: { idTokenSigningAlgValues: [settings.algorithm] },
    jwks: { keys: [crypto.createPrivateKey(fs.readFileSync(settings.signingKey)).export({ format: "jwk" })] },
    cookies: { keys: ["test"] },
    claims: { email: ["email", "email_verified"], profile: ["preferred_username"], groups: ["groups"] },
    conformIdTokenClaims: !settings.claimsInIdToken,
    pkce: { required: (_, client) => client.clientAuthMethod === "none" },
    // The library's own pages load a font from the Internet.
    features: { devInteractions: { enabled: false }, rpInitiatedLogout: { enabled: false } },
    renderError: (context, error) => { context.body = error; },
    findAccount: (_, id) => ({ accountId: id, claims: () => ({ sub: id, ...read().users[id] }) }),
});

async function interact(request, response) {
    const { params } = await provider.interactionDetails(request, response);
    if (request.method === "GET") {
        response.setHeader("Content-Type", "text/html");
        return response.end('<title>Sign in</title><form method="post"><input name="login"><button>Sign in</button></form>');
    }
    const accountId = new URLSearchParams(await text(request)).get("login");
    if (!(accountId in read().users))
        return provider.interactionFinished(request, response, { error: "access_denied", error_description: "Unknown user" });
    const grant = new provider.Grant({ accountId, clientId: params.client_id });
    grant.addOIDCScope(params.scope);
    return provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
}

const serve = provider.callback();
function route(request, response) {
    if (request.url.startsWith("/interaction/"))
        interact(request, response).catch((error) => response.writeHead(400).end(String(error)));
    else
        serve(request, response);
}

const [cert, key] = settings.tls.map((path) => fs.readFileSync(path));
const server = cert ? https.createServer({ cert, key }, route) : http.createServer(route);
server.listen(settings.port, settings.host, () => console.log("listening"));
