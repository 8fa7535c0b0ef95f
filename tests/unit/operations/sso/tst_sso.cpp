// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/access/policy.h"
#include "agent/operations/sso/engine/policy.h"
#include "agent/operations/sso/engine/setup_notes.h"
#include "shared/base/random.h"
#include "shared/net/security/signing_key.h"
#include "tests/support/proof.h"

#include <QTest>

using namespace qd;

namespace {

constexpr qint64 kNow = 1'000'000;
const api::SsoProvider kProvider{"https://id.test", "deck"};
const QJsonObject kClaims{
    {"iss", "https://id.test"},
    {"aud", "deck"},
    {"sub", "1"},
    {"nonce", "n"},
    {"iat", kNow},
    {"exp", kNow + 60},
    {"email", "ann@example.org"},
    {"groups", QJsonArray{"0", "1", "2"}}};

security::SigningKey keyNamed(const QByteArray &name)
{
    return security::SigningKey::load(security::deriveKey(name, "test")).value();
}

QJsonObject with(const QString &claim, const QJsonValue &value)
{
    QJsonObject claims = kClaims;
    claims.insert(claim, value);
    return claims;
}

QByteArray tokenOf(
    const QJsonObject &claims, const QString &algorithm = "ES256", const QByteArray &key = "new")
{
    constexpr auto encoding = QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals;
    const QByteArray content = compactJson(QJsonObject{{"alg", algorithm}}).toBase64(encoding) +
                               '.' + compactJson(claims).toBase64(encoding);
    return content + '.' + keyNamed(key).sign(content).value().toBase64(encoding);
}

QString refusalOf(const QByteArray &token)
{
    const QJsonObject keys{
        {"keys", QJsonArray{
                     QJsonObject{{"kty", "RSA"}}, QJsonObject(), keyNamed("old").publicKey(),
                     keyNamed("new").publicKey()}}};
    const auto claims = sso::verifyIdToken(token, keys, kProvider, "n", kNow);
    return claims ? QString() : claims.error().message;
}

api::SsoSettings randomSettings(Random &random)
{
    const QList<QStringList> scopes{{}, {"a"}, {"b"}, {"a", "b"}};
    api::SsoSettings settings{kProvider};
    for (const char *group : {"0", "1", "other"}) {
        if (random.below(3) > 0)
            settings.grants.append(
                {group, random.below(2) == 0 ? "viewer" : "operator",
                 scopes[qsizetype(random.below(4))]});
    }
    return settings;
}

/// Whether one of the person's groups has at least `role` in `ns`.
bool isGranted(const api::SsoSettings &settings, const QString &role, const QString &ns)
{
    return role.isEmpty() || std::ranges::any_of(settings.grants, [&](const api::SsoGrant &grant) {
               return grant.group != u"other" && (grant.role == role || role == u"viewer") &&
                      (grant.namespaces.isEmpty() || grant.namespaces.contains(ns));
           });
}

} // namespace

class TestSso : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void wrongClaimsAreRefused()
    {
        const QJsonValue absent(QJsonValue::Undefined);
        const QList<std::tuple<const char *, QJsonValue, const char *>> rows{
            {"iss", "https://id.test/", "issuer"},
            {"iss", absent, "issuer"},
            {"aud", "other", "audience"},
            {"aud", absent, "audience"},
            {"aud", QJsonArray{"deck", "other"}, "audience"},
            {"azp", "other", "audience"},
            {"nonce", "m", "nonce"},
            {"nonce", absent, "nonce"},
            {"sub", absent, "subject"},
            {"exp", kNow, "time"},
            {"exp", absent, "time"},
            {"iat", kNow + 301, "time"},
            {"iat", absent, "time"},
            {"nbf", kNow + 301, "time"}};
        for (const auto &[claim, value, word] : rows)
            QVERIFY2(refusalOf(tokenOf(with(claim, value))).contains(word), claim);
        QJsonObject shared = with("aud", QJsonArray{"other", "deck"});
        shared.insert("azp", "deck");
        QCOMPARE(refusalOf(tokenOf(shared)), "");
    }

    void onlyThePublishedKeysSign()
    {
        const QByteArray token = tokenOf(kClaims);
        QCOMPARE(refusalOf(token), "");
        QCOMPARE(refusalOf(tokenOf(kClaims, "ES256", "old")), "");
        QVERIFY(refusalOf(tokenOf(kClaims, "ES256", "withdrawn")).contains("signature"));
        QVERIFY(refusalOf(tokenOf(kClaims, "RS256")).contains("signature"));
        QVERIFY(refusalOf(token.left(token.lastIndexOf('.') + 1)).contains("signature"));
        for (const char *algorithm : {"none", "HS256", ""})
            QVERIFY(refusalOf(tokenOf(kClaims, algorithm)).contains("algorithm"));
        SeededRandom random(1);
        for (int round = 0; round < 100; ++round) {
            QByteArray damaged = token;
            ++damaged[qsizetype(random.below(quint64(token.lastIndexOf('.'))))];
            QVERIFY(!refusalOf(damaged).isEmpty());
        }
    }

    void aPersonNeedsANameAndAGroup()
    {
        const api::SsoSettings settings{kProvider, {{"0", "viewer"}, {"1", "operator", {"shop"}}}};
        const sso::Person ann = sso::personOf(kClaims, settings).value();
        QCOMPARE(ann.roles.value("shop"), "operator");
        QCOMPARE(sso::personOf(with("groups", "0"), settings).value().role, "viewer");
        QVERIFY(sso::personOf(with("sub", "2"), settings).value().account != ann.account);
        for (const QJsonObject &claims :
             {with("groups", "2"), with("email", ""), with("email", "a\nb"),
              with("email", QString(61, u'a')), with("email_verified", false),
              with("email_verified", "false")})
            QVERIFY(!sso::personOf(claims, settings));
    }

    void aRefusedPersonLearnsTheRemedy()
    {
        const api::SsoSettings settings{kProvider, {{"0", "admin", {}}}};
        const auto refusal = [&](const QJsonObject &claims) {
            return sso::personOf(claims, settings).error().text();
        };
        QVERIFY(refusal(with("email_verified", false)).contains("scope mapping"));
        QVERIFY(refusal(with("email", QJsonValue::Undefined)).contains("--name-claim"));
        QVERIFY(refusal(with("groups", QJsonValue::Undefined)).contains("Group Membership"));
    }

    void eachKnownProviderGetsItsNotes()
    {
        api::SsoProvider provider = kProvider;
        const auto notes = [&](const QString &page, QJsonObject metadata = {}) {
            metadata.insert("authorization_endpoint", "https://id.test" + page);
            if (!metadata.contains("scopes_supported"))
                metadata.insert("scopes_supported", QJsonArray{"openid", "email", "profile"});
            return sso::setupNotes(provider, metadata).join(u'\n');
        };
        const QString keycloak = notes("/realms/a/protocol/openid-connect/auth");
        QVERIFY(keycloak.contains("--scopes \"openid email profile\""));
        QVERIFY(keycloak.contains("Group Membership"));
        const QString entra = notes("/t/oauth2/v2.0/authorize", {{"cloud_instance_name", "x"}});
        QVERIFY(entra.contains("manifest") && entra.contains("--scopes"));
        const QJsonObject withGroups{
            {"token_endpoint", "https://id.test/api/oidc/token"},
            {"scopes_supported", QJsonArray{"openid", "email", "profile", "groups"}}};
        QVERIFY(notes("/authorize", withGroups).startsWith("Pocket ID"));
        QCOMPARE(notes("/api/oidc/authorization", withGroups), "");
        QVERIFY(notes("/application/o/authorize/").startsWith("Since 2025.10"));
        provider.nameClaim = "preferred_username";
        QCOMPARE(notes("/application/o/authorize/"), "");
        QVERIFY(sso::signsOnlyWithSecret(
            {{"id_token_signing_alg_values_supported", QJsonArray{"HS256"}}}));
        QVERIFY(!sso::signsOnlyWithSecret(withGroups));
    }

    void aSessionNeverHasMoreThanTheSettingsGrant()
    {
        SeededRandom random(1);
        for (int round = 0; round < 2000; ++round) {
            const api::SsoSettings before = randomSettings(random);
            const api::SsoSettings after = randomSettings(random);
            const sso::Person person = sso::personOf(kClaims, before).value_or(sso::Person());
            QVERIFY(!sso::withdrawsAccess(before, before));
            for (const char *ns : {"a", "b", "c"}) {
                const QString role = person.roles.isEmpty() ? person.role : person.roles.value(ns);
                QVERIFY(isGranted(before, role, ns));
                QVERIFY(isGranted(after, role, ns) || sso::withdrawsAccess(before, after));
            }
        }
    }

    void aCertificateLastsOnlyHours()
    {
        security::Peer peer{{security::Identity::Kind::Person, {}, security::Role::Admin, "sso:a"}};
        peer.expiry = QDateTime::fromSecsSinceEpoch(kNow);
        QVERIFY(access::checkSession(peer, kNow - 86'400));
        QVERIFY(!access::checkSession(peer, kNow + 1));
        QVERIFY(!access::checkSession(peer, kNow - 100'000));
    }

    void version1IsRead()
    {
        const QByteArray stored =
            R"({"grants":[{"group":"g","namespaces":["shop"],"role":"viewer"}],"provider":{)"
            R"("ca":"","clientId":"deck","clientSecret":"s","groupsClaim":"roles","hours":2,)"
            R"("issuer":"i","nameClaim":"sub","scopes":"openid"},"version":1})";
        QCOMPARE(
            sso::kFormat.encode(sso::kFormat.decode<api::SsoSettings>(stored).value()), stored);
    }
};

QD_TEST_MAIN(TestSso)
#include "tst_sso.moc"
