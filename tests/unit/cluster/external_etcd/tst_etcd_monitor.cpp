// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/external_etcd/etcd_monitor.h"
#include "shared/net/grpc/server.h"
#include "shared/net/http/server.h"
#include "tests/support/proof.h"

using namespace qd;
using namespace qd::externalstore;

namespace {

/// Responds as etcd 3.5.30 does to a user other than root.
struct RestrictedEtcd {
    http::Server server{[](const auto &, const http::Answer &answer) { answer.send({}); }};
    QString readError;

    void respond(const http::Request &request, grpc::ServerCall &call) const
    {
        if (request.path != QByteArrayView(kv::path::kRange))
            return call.finish(grpc::Code::PermissionDenied, "etcdserver: permission denied");
        if (!readError.isEmpty())
            return call.finish(grpc::Code::Unavailable, readError);
        kv::RangeResponse response;
        response.header.memberId = 0xab;
        call.send(kv::encode(response));
        call.finish(grpc::Code::Ok, {});
    }

    bool start()
    {
        server.setHttp2Handler(
            grpc::serve([this](const http::Request &request, const auto &, const auto &call) {
                respond(request, *call);
            }));
        return server.listen(QHostAddress::LocalHost, 0).has_value();
    }
};

} // namespace

class TestEtcdMonitor : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aMemberThatDeniesStatusIsJudgedByARead()
    {
        RestrictedEtcd etcd;
        QVERIFY(etcd.start());
        const auto client = EtcdClient::create(
            {{"endpoints", QStringLiteral("http://127.0.0.1:%1").arg(etcd.server.port())}});
        QVERIFY(client);
        const EtcdMonitor monitor(**client);
        QTRY_COMPARE(monitor.members().value(0).state, "reachable");
        QCOMPARE(monitor.members().value(0).id, "ab");
        QCOMPARE(monitor.members().value(0).version, "");

        etcd.readError = "etcdserver: no leader";
        QTRY_COMPARE(monitor.members().value(0).state, "leaderless");
        etcd.readError = "etcdserver: request timed out";
        QTRY_COMPARE(monitor.members().value(0).state, "unreachable");
    }
};

QD_TEST_MAIN(TestEtcdMonitor)
#include "tst_etcd_monitor.moc"
