// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/sso/engine/policy.h"
#include "shared/formats/kube/labels.h"
#include "shared/net/security/signing_key.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

/// The input's lines are a header and claims, which are signed here, and one more key of the set.
Finding readIdToken(const QByteArray &input)
{
    static const auto key = security::SigningKey::load(security::deriveKey("fuzz", "id token"));
    const auto encoded = [](const QByteArray &text) {
        return text.toBase64(QByteArray::Base64UrlEncoding);
    };
    const QByteArrayList lines = input.split('\n');
    const QByteArray content = encoded(lines.value(0)) + '.' + encoded(lines.value(1));
    const QByteArray token = content + '.' + encoded(key->sign(content).value_or(QByteArray()));
    const QJsonObject keys{
        {"keys", QJsonArray{QJsonDocument::fromJson(lines.value(2)).object(), key->publicKey()}}};
    const api::SsoSettings settings{{"i", "c"}, {{"g", "viewer", {"shop"}}}};
    if (sso::verifyIdToken(input, keys, settings.provider, "n", 5))
        return {"an unsigned token is accepted", {}};
    const auto person =
        sso::verifyIdToken(token, keys, settings.provider, "n", 5)
            .and_then([&](const QJsonObject &claims) { return sso::personOf(claims, settings); });
    if (person && (!kube::isDnsLabel(person->account) || person->roles.isEmpty()))
        return {"the person has an invalid account, or is not confined", {}};
    return {{}, person ? QByteArray("ok") : person.error().message.left(20).toUtf8()};
}

QByteArrayList idTokenSeeds()
{
    const QByteArray claims = "\n"
                              R"({"iss":"i","aud":["c"],"sub":"s","nonce":"n","iat":1,"exp":9,)"
                              R"("email":"a@b","groups":["g"]})"
                              "\n";
    return {
        R"({"alg":"ES256"})" + claims + R"({"kty":"EC","x":"AQAB","y":"AQAB"})",
        R"({"alg":"RS256"})" + claims + R"({"kty":"RSA","e":"AQAB","n":")" + QByteArray(344, '_') +
            "\"}"};
}

} // namespace

Target idTokenTarget()
{
    return {"id-token", idTokenSeeds, readIdToken};
}

} // namespace qd::fuzz
