// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/protection.h"
#include "agent/store/etcd_api/service.h"
#include "shared/net/http/client.h"
#include "tests/support/proof.h"
#include "tests/support/single_store.h"
#include "tests/unit/store/etcd_api/curl.h"

#include <QTemporaryDir>
#include <QTest>

using namespace qd;
using etcd::Protection;

namespace {

struct OrdinaryUser final : http::Client {
    QByteArray address() const override { return "127.0.0.1"; }
    bool isEncrypted() const override { return true; }
    QByteArray certificateName() const override { return "web"; }
    http::Peer peer() const override
    {
        ++lookups;
        return {http::Peer::Kind::Local, 4201, "alice"};
    }
    mutable int lookups = 0;
};

struct ObservedService {
    QTemporaryDir directory;
    test::SingleStore store{directory.path()};
    etcd::Service service{
        {QHostAddress(QHostAddress::LocalHost), 0}, {store.store(), store.store()}, store, store};
    QList<http::Change> changes;
    QByteArray headers;

    bool start()
    {
        service.setChangeObserver([this](const http::Change &change) { changes.append(change); });
        return service.start().has_value();
    }
    int call(const QByteArray &method, const QByteArray &path, const QByteArray &body = {}) const
    {
        test::Curl curl(service.port());
        curl.fields = headers;
        if (body.startsWith('{'))
            curl.type = "application/json";
        curl.ask(method, path, body);
        return QTest::qWaitFor([&] { return curl.hasHead(); }, 30'000) ? curl.status() : 0;
    }
    /// Without a connection, as if the client had left before the response.
    void callKeys(const http::Client &client, http::Method method, QByteArrayView key)
    {
        http::Request request;
        request.method = method;
        request.client = &client;
        service.keys(request, key, {});
    }
    QStringList summaries() const
    {
        QStringList out;
        for (const http::Change &each : changes)
            out.append(QString("%1 %2 %3").arg(each.action, each.target).arg(each.status));
        return out;
    }
};

Protection classify(http::Method method, QByteArrayView path, QByteArrayView query = {})
{
    http::Request request;
    request.method = method;
    request.path = path;
    request.query = query;
    return etcd::requestProtection(request);
}

} // namespace

class TestEtcdAccess : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void writesAreClassifiedByTheNormalizedKey()
    {
        using enum http::Method;
        for (const char *path :
             {"/v2/keys/registry", "/v2/keys//registry/x", "/v2/keys/a/../registry/x",
              "/v2/keys/%72egistry%2Fx", "/v2/keys/a%2F%2E%2E%2F_coreos.com/fleet", "/v2/keys",
              "/v2/keys/coreos.com/", "/v2/keys/../members/1", "/v2/keys/%zz", "/v3/kv/put"}) {
            QVERIFY2(classify(Put, path) == Protection::Denied, path);
            QVERIFY2(classify(Delete, path) == Protection::Denied, path);
        }
        for (const char *path :
             {"/v2/keys/registry2", "/v2/keys/a/registry", "/v2/keys/coreos.com/networks",
              "/v2/keys/registry/../a", "/v2/keys/_etcd/registry/token"})
            QVERIFY2(classify(Put, path) == Protection::None, path);
        QCOMPARE(classify(Post, "/v2/keys/"), Protection::None);
        QCOMPARE(classify(Post, "/v2/keys/registry"), Protection::Denied);
    }

    void readsAreClassifiedByWhetherTheyReachSecrets()
    {
        using enum http::Method;
        QCOMPARE(classify(Get, "/v2/keys/registry/secrets"), Protection::Denied);
        QCOMPARE(classify(Head, "/v2/keys/registry/./secrets/a"), Protection::Denied);
        QCOMPARE(classify(Get, "/v2/keys/registry"), Protection::Denied);
        QCOMPARE(classify(Get, "/v2/keys/registry/configmaps"), Protection::Denied);
        QCOMPARE(classify(Get, "/v2/keys", "recursive=T"), Protection::Filtered);
        QCOMPARE(classify(Get, "/v2/keys/"), Protection::None);
        QCOMPARE(classify(Get, "/v2/keys/registry2"), Protection::None);
        QCOMPARE(classify(Get, "/v2/keys/_coreos.com", "recursive=true"), Protection::None);
    }

    void ordinaryKeysNeedNoLookup()
    {
        ObservedService etcd;
        QVERIFY(etcd.start());
        const OrdinaryUser user;
        for (const auto method : {http::Method::Put, http::Method::Get, http::Method::Delete})
            etcd.callKeys(user, method, "/app/key");
        QCOMPARE(user.lookups, 0);
        QVERIFY(etcd.changes.isEmpty());
    }

    void aRefusalIsReportedWithItsCaller()
    {
        ObservedService etcd;
        QVERIFY(etcd.start());
        etcd.callKeys(OrdinaryUser(), http::Method::Delete, "/registry//pods/");
        const http::Change expected{
            "uid 4201 (alice), certificate \"web\"", "etcd", "key.delete", "/registry/pods", 403};
        QCOMPARE(etcd.changes, QList{expected});
    }

    void aChangeIsReportedEvenIfTheClientHasLeft()
    {
        struct Root final : http::Client {
            QByteArray address() const override { return {}; }
            bool isEncrypted() const override { return false; }
            QByteArray certificateName() const override { return {}; }
            http::Peer peer() const override { return {http::Peer::Kind::Local, 0}; }
        };
        ObservedService etcd;
        QVERIFY(etcd.start());
        etcd.callKeys(Root(), http::Method::Put, "/registry/a");
        QTRY_COMPARE(etcd.summaries(), QStringList{"key.set /registry/a 201"});
    }

    void everyProtectedChangeIsReportedOnceWithoutValues()
    {
        ObservedService etcd;
        QVERIFY(etcd.start());
        etcd.call("PUT", "/v2/keys/ordinary", "value=hunter2");
        etcd.call("PUT", "/v2/keys/registry/secrets/a?value=hunter2");
        etcd.call("PUT", "/v2/keys/registry/secrets/a", "value=b&prevValue=c");
        etcd.call("PUT", "/v2/keys/registry/secrets/a", "ttl=soon");
        etcd.call("GET", "/v2/keys/registry/secrets/a");
        etcd.call("POST", "/v2/members", "{\"peerURLs\":[\"http://127.0.0.9:2381\"]}");
        etcd.call("DELETE", "/v2/members/dead");
        etcd.call("PUT", "/v2/auth/roles/r", R"({"role":"r"})");
        etcd.call("PUT", "/v2/auth/users/root", R"({"user":"root","password":"hunter2"})");
        etcd.call("PUT", "/v2/auth/enable");
        etcd.headers = "Authorization: Basic " + QByteArray("root:wrong").toBase64() + "\r\n";
        etcd.call("DELETE", "/v2/auth/roles/r");
        etcd.headers = "Authorization: Basic " + QByteArray("root:hunter2").toBase64() + "\r\n";
        etcd.call("DELETE", "/v2/auth/roles/r");
        const QStringList expected{
            "key.set /registry/secrets/a 201",
            "key.set /registry/secrets/a 412",
            "key.set /registry/secrets/a 400",
            "member.add http://127.0.0.9:2381 201",
            "member.remove dead 410",
            "role.set r 201",
            "user.set root 201",
            "auth.enable  200",
            "role.delete r 401",
            "role.delete r 200"};
        QCOMPARE(etcd.summaries(), expected);
        QVERIFY(etcd.changes.last().caller.endsWith(", etcd user \"root\""));
        for (const http::Change &change : std::as_const(etcd.changes)) {
            QVERIFY(change.caller.startsWith(QString("uid %1").arg(geteuid())));
            QVERIFY(!change.caller.contains("hunter2"));
        }
    }
};

QD_TEST_MAIN(TestEtcdAccess)
#include "tst_etcd_access.moc"
