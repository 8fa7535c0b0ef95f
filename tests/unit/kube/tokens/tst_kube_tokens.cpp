// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/pod_inputs.h"
#include "agent/kube/server/engine/token_policy.h"
#include "shared/formats/kube/status.h"
#include "tests/support/proof.h"

#include <QMessageAuthenticationCode>
#include <QTest>

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::kubelet;
using namespace qd::kube::server;

namespace {

constexpr qint64 kNow = 1'000'000;
const Key kAccount{Kind::ServiceAccount, "n", "robot"};
const Key kPod{Kind::Pod, "n", "p"};
const TokenSpec kStandard{{}, 3607};
const TokenSpec kVault{"vault", 600};

QJsonObject quotedJson(QByteArray text)
{
    return parseJsonObject(text.replace('\'', '"')).value();
}

QJsonObject tokenPod()
{
    return quotedJson(
        "{'metadata':{'name':'p','namespace':'n','uid':'pod-uid'},'spec':{'nodeName':'a',"
        "'serviceAccountName':'robot','containers':[{'name':'one'},{'name':'two'}],'volumes':["
        "{'name':'v','projected':{'defaultMode':420,'sources':["
        "{'serviceAccountToken':{'path':'token','expirationSeconds':3607}},"
        "{'serviceAccountToken':{'path':'vault','audience':'vault','expirationSeconds':600}}]}}]}"
        "}");
}

template <class T>
int statusOf(const Result<T> &result)
{
    return result ? 200 : httpCodeOf(result.error());
}

TokenKeys keys()
{
    return tokenKeysOf("key").value();
}

} // namespace

class TestKubeTokens : public QObject {
    Q_OBJECT

    State m_state;

    void put(const Key &key, const QString &uid, QJsonObject json = {})
    {
        setAt(json, "metadata.name", key.name);
        setAt(json, "metadata.namespace", key.ns);
        setAt(json, "metadata.uid", uid);
        m_state.put(makeObject(key.kind, json, 1));
    }

    Result<TokenClaims> request(const QByteArray &spec) const
    {
        return claimsForRequest(m_state, kAccount, quotedJson(spec), kNow);
    }

private Q_SLOTS:
    void init()
    {
        m_state = {};
        put(kAccount, "account-uid");
        put(kPod, "pod-uid", tokenPod());
        put({Kind::Node, {}, "a"}, "node-uid");
        put({Kind::Secret, "n", "s"}, "secret-uid");
    }

    void acceptsTokensOfEarlierVersions()
    {
        constexpr auto encoding = QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals;
        const auto hmac = [](const QByteArray &message, const QByteArray &key) {
            return QMessageAuthenticationCode::hash(message, key, QCryptographicHash::Sha256);
        };
        const QJsonObject payload =
            quotedJson("{'aud':['https://kubernetes.default.svc.cluster.local'],'iat':10,'exp':20,"
                       "'kubernetes.io':{'namespace':'n','serviceaccount':{'name':'robot','uid':'"
                       "account-uid'}}}");
        const QByteArray content = QByteArray(R"({"alg":"HS256","typ":"JWT"})").toBase64(encoding) +
                                   '.' + toCompactJson(payload).toBase64(encoding);
        const QByteArray token =
            content + '.' + hmac(content, hmac("service account tokens", "pem")).toBase64(encoding);
        const auto claims = verifyToken(token, tokenKeysOf("pem").value(), 15);
        QVERIFY(claims && checkTokenObjects(m_state, *claims, 15));
        QVERIFY(userOfToken(*claims).extra.isEmpty());
    }

    void checksTheStartAndTheAudience()
    {
        const QByteArray token =
            signToken(request("{'audiences':['x','y']}").value(), keys()).value();
        QCOMPARE(
            verifyToken(token, keys(), kNow - 60, {"y", "z"}).value().audiences, QStringList{"y"});
        QCOMPARE(statusOf(verifyToken(token, keys(), kNow - 61, {"y"})), 401);
        QCOMPARE(statusOf(verifyToken(token, keys(), kNow)), 401);
    }

    void refusesBadBindings()
    {
        const auto bound = [this](const QByteArray &fields) {
            return statusOf(request("{'boundObjectRef':{" + fields + "}}"));
        };
        QCOMPARE(bound("'kind':'Pod','apiVersion':'v1','name':'p','uid':'pod-uid'"), 200);
        QCOMPARE(bound("'kind':'Pod','name':'p','uid':'other'"), 409);
        QCOMPARE(bound("'kind':'Pod','name':'q'"), 404);
        QCOMPARE(bound("'kind':'Pod','apiVersion':'apps/v1','name':'p'"), 400);
        QCOMPARE(bound("'kind':'ConfigMap','name':'p'"), 400);
        put(kPod, "pod-uid"); // with the default account
        QCOMPARE(bound("'kind':'Pod','name':'p'"), 400);
        QCOMPARE(statusOf(request("{'expirationSeconds':599}")), 400);
    }

    void aTokenEndsWithItsObject()
    {
        for (const Key &key : {kPod, Key{Kind::Secret, "n", "s"}, Key{Kind::Node, {}, "a"}}) {
            init();
            const QString spec = QStringLiteral("{'boundObjectRef':{'kind':'%1','name':'%2'}}")
                                     .arg(resourceOf(key.kind).kindName, key.name);
            const QByteArray token = signToken(request(spec.toUtf8()).value(), keys()).value();
            const TokenClaims claims = verifyToken(token, keys(), kNow).value();
            QVERIFY(checkTokenObjects(m_state, claims, kNow));
            QJsonObject deleting;
            setAt(deleting, "metadata.deletionTimestamp", formatTime(kNow * 1000));
            put(key, m_state.find(key)->uid, deleting);
            QVERIFY(checkTokenObjects(m_state, claims, kNow + 60));
            QCOMPARE(statusOf(checkTokenObjects(m_state, claims, kNow + 61)), 401);
            put(key, "recreated");
            QVERIFY(!checkTokenObjects(m_state, claims, kNow));
            m_state.remove(key);
            QVERIFY(!checkTokenObjects(m_state, claims, kNow));
        }
    }

    void aPodsTokenNeedsItsAccountButNotItsNode()
    {
        const TokenClaims claims =
            claimsForPod(m_state, "a", {kPod, "pod-uid", kStandard}, kNow).value();
        const auto extra = userOfToken(claims).extra;
        QCOMPARE(extra.value("authentication.kubernetes.io/pod-uid"), QStringList{"pod-uid"});
        QCOMPARE(extra.value("authentication.kubernetes.io/node-name"), QStringList{"a"});
        m_state.remove({Kind::Node, {}, "a"});
        QVERIFY(checkTokenObjects(m_state, claims, kNow));
        put(kAccount, "recreated");
        QVERIFY(!checkTokenObjects(m_state, claims, kNow));
    }

    void onlyTheStandardTokenIsExtended()
    {
        const TokenClaims standard =
            claimsForPod(m_state, "a", {kPod, "pod-uid", kStandard}, kNow).value();
        QCOMPARE(standard.expirySeconds, kNow + kMaxTokenSeconds);
        QCOMPARE(standard.warnAfterSeconds, kNow + 3607);
        for (const char *spec :
             {"{'expirationSeconds':3607}", "{'expirationSeconds':3607,'audiences':['x'],'"
                                            "boundObjectRef':{'kind':'Pod','name':'p'}}"})
            QCOMPARE(request(spec).value().expirySeconds, kNow + 3607);
    }

    void aNodeGetsOnlyWhatItsPodsName()
    {
        const auto status = [this](const QString &node, const QString &uid, const TokenSpec &spec) {
            return statusOf(claimsForPod(m_state, node, {kPod, uid, spec}, kNow));
        };
        QCOMPARE(status("a", "pod-uid", kVault), 200);
        QCOMPARE(status("b", "pod-uid", kVault), 403);
        QCOMPARE(status("a", "other", kVault), 403);
        QCOMPARE(status("a", "pod-uid", {"vault", 3607}), 403);
        QCOMPARE(status("a", "pod-uid", {"other", 600}), 403);
        put(kPod, "static-1", tokenPod());
        QCOMPARE(status("a", "static-1", kVault), 403);
        QJsonObject pending = tokenPod();
        removeAt(pending, "spec.nodeName");
        put(kPod, "pod-uid", pending);
        QCOMPARE(status({}, "pod-uid", kVault), 403);
    }

    void renewsAndBacksOff()
    {
        TokenSchedule schedule(tokenPod());
        QCOMPARE(schedule.due(0, false).size(), 2);
        schedule.complete(kStandard, QByteArray("standard"), 0);
        schedule.complete(kVault, fail(code::unreachable, {}), 0);
        QVERIFY(schedule.due(0, false).isEmpty() && schedule.due(0, true) == QList{kVault});
        schedule.complete(kVault, QByteArray("first"), 0);
        QCOMPARE(schedule.nextDueMs().value(), 480'000);
        qint64 now = 480'000;
        for (const qint64 seconds : {1, 2, 4, 8, 16, 32, 60, 60}) {
            QVERIFY(schedule.due(now, false) == QList{kVault});
            schedule.complete(kVault, fail(code::unreachable, {}), now);
            now += seconds * 1000;
            QCOMPARE(schedule.nextDueMs().value(), now);
            QCOMPARE(schedule.tokens().value(kVault), "first");
        }
        QVERIFY(!schedule.due(2'885'599, false).contains(kStandard));
        QVERIFY(schedule.due(2'885'600, false).contains(kStandard));

        TokenSchedule yearly({});
        QVERIFY(!yearly.nextDueMs());
        yearly.complete({{}, kMaxTokenSeconds}, QByteArray("t"), 0);
        QCOMPARE(yearly.nextDueMs().value(), 86'400'000);
        yearly.noteKeyChange(5);
        QCOMPARE(yearly.nextDueMs().value(), 5);
        yearly.complete({{}, kMaxTokenSeconds}, QByteArray("t"), 10);
        QCOMPARE(yearly.nextDueMs().value(), 60'005);
    }

    void choosesTheModeAndTheOwner()
    {
        QJsonObject pod = tokenPod();
        const QJsonObject volume = objectsAt(pod, "spec.volumes").first();
        const Tokens tokens{{kStandard, "standard"}, {kVault, "vault"}};
        const auto access = [&] {
            const ProjectedFile file =
                projectVolume({m_state, pod, {}, {}, tokens}, volume).value().value("vault");
            return file.content + ' ' + QByteArray::number(file.mode, 8) + ' ' +
                   QByteArray::number(file.owner);
        };
        QVERIFY(!projectVolume({m_state, pod, {}, {}}, volume));
        QCOMPARE(access(), "vault 644 -1");
        setAt(pod, "spec.securityContext.runAsUser", 7);
        QCOMPARE(access(), "vault 600 7");
        setAt(
            pod, "spec.initContainers",
            QJsonArray{quotedJson("{'securityContext':{'runAsUser':8}}")});
        QCOMPARE(access(), "vault 644 -1");
        setAt(pod, "spec.securityContext.fsGroup", 9);
        QCOMPARE(access(), "vault 600 -1");
        setAt(pod, "metadata.uid", "static-1");
        QVERIFY(projectVolume({m_state, pod, {}, {}}, volume).value().isEmpty());
    }

    void everyContainerLearnsTheApisAddress()
    {
        QJsonObject pod = tokenPod();
        setAt(pod, "spec.enableServiceLinks", false);
        const auto address = [&](const QString &last) {
            const Variables all = containerVariables({m_state, pod, {}, {}, {}, last}, {}).value();
            return all["KUBERNETES_SERVICE_HOST"] + u':' + all["KUBERNETES_SERVICE_PORT"];
        };
        QCOMPARE(address({}), "10.100.0.1:443");
        QCOMPARE(address("192.0.2.1"), "192.0.2.1:443");
        put({Kind::Service, "default", "kubernetes"}, "u",
            quotedJson("{'spec':{'clusterIP':'192.0.2.2','ports':[{'port':443}]}}"));
        QCOMPARE(address("192.0.2.1"), "192.0.2.2:443");
    }
};

QD_TEST_MAIN(TestKubeTokens)
#include "tst_kube_tokens.moc"
