// SPDX-License-Identifier: GPL-3.0-or-later
// Many workers in one process, for bench.py. Each joins with its own certificate and runs the real
// RemoteStore and fleet agent over its own TLS connection. The unit engine is a fake.
//
// Prints "WORKERS UNITS NODES PODS" whenever the number of present workers, running units,
// registered Nodes or ready pods changes.
#include "agent/fleet/service.h"
#include "agent/node/workers/remote_store.h"
#include "shared/net/rpc/join_client.h"
#include "shared/net/security/authority.h"
#include "shared/os/epoll_dispatcher.h"
#include "shared/protocol/api/methods/worker_membership.h"
#include "tests/bench/scale/fake_kubelet.h"
#include "tests/unit/fleet/fake_machine.h"

#include <QCoreApplication>
#include <QLoggingCategory>

using namespace qd;

namespace {

constexpr int kFirstPort = 20'000; ///< recorded for each worker; nothing listens there
constexpr int kReportMs = 200;

struct Options {
    security::JoinToken token;
    QString voter;
    int first = 0;
    int count = 0;
    int presenceTtl = 0;
};

qint64 expiryOf(const security::Credentials &credentials)
{
    return credentials.certificate.expiryDate().toSecsSinceEpoch();
}

class SimulatedWorker : public QObject {
public:
    SimulatedWorker(
        const api::WorkerJoinRequest &self, const api::WorkerJoinReply &joined,
        const security::Credentials &credentials, int presenceTtl)
        : m_machineId(self.machineId)
        , m_report{{}, self.address, self.controlPort, expiryOf(credentials)}
        , m_store(self.machineId, m_clock)
        , m_fleet(
              {.machineId = self.machineId,
               .address = self.address,
               .metadata = {{"role", "worker"}},
               .presenceTtl = presenceTtl,
               .capacity = {qint64(64) << 30, 16'000},
               .isWorker = true,
               .keepsUnitsWhenCutOff = true},
              m_store, std::make_unique<test::FakeBackend>(m_machine), m_clock, {})
        , m_kubelet(
              m_store,
              {.name = self.name,
               .address = self.address,
               .capacity = m_fleet.capacity(),
               .nodeInfo = {{"machineID", self.machineId}},
               .metadata = kube::StringMap{{"role", "worker"}}},
              self.controlPort - kFirstPort)
    {
        QList<control::Member> voters;
        for (const api::Voter &voter : joined.voters)
            voters.append({voter.machineId, voter.name, voter.address, quint16(voter.controlPort)});
        m_store.setVoters(voters);
        m_store.setCredentials(credentials);
        connect(&m_store, &workers::RemoteStore::connected, this, &SimulatedWorker::followVoters);
        m_store.start();
        m_fleet.start();
    }

    const bench::FakeKubelet &kubelet() const { return m_kubelet; }
    bool isPresent() const { return m_fleet.state().machines().contains(m_machineId); }
    qsizetype runningUnits() const
    {
        return std::count_if(m_machine.units.begin(), m_machine.units.end(), [](const auto &unit) {
            return unit.state.isAlive();
        });
    }

private:
    void followVoters()
    {
        const auto followAgain = [this](const Result<QCborMap> &reply) {
            if (const auto voters = reply.and_then(api::fromCbor<api::VoterSet>)) {
                m_report.known = *voters;
                followVoters();
            }
        };
        if (const auto connection = m_store.connection())
            connection->call(api::kWorkerFollow.name, api::toMap(m_report), 0, followAgain);
    }

    QString m_machineId;
    api::WorkerReport m_report;
    SystemClock m_clock;
    test::FakeMachine m_machine;
    workers::RemoteStore m_store;
    fleet::Service m_fleet;
    bench::FakeKubelet m_kubelet;
};

using Workers = std::vector<std::unique_ptr<SimulatedWorker>>;

Task<> joinAll(Options options, Workers *workers)
{
    for (int number = options.first; number < options.first + options.count; ++number) {
        const QByteArray key = security::makeKey().value();
        api::WorkerJoinRequest request;
        request.machineId = QString::number(number, 16).rightJustified(32, u'0');
        request.name = "worker-" + QString::number(number);
        request.csr = QString::fromLatin1(security::makeRequest(key, request.name).value());
        request.address = options.voter;
        request.controlPort = kFirstPort + number;
        const QScopedPointer<rpc::JoinClient, QScopedPointerDeleteLater> client(
            new rpc::JoinClient(options.token));
        auto connecting = fromCallback<QSslCertificate>(
            [&](const auto &done) { client->connectTo(options.voter, rpc::kControlPort, done); });
        if (const auto connected = co_await connecting; !connected)
            co_return fail(connected.error());
        auto asking = fromCallback<QCborMap>([&](const auto &done) {
            client->ask(api::kWorkerJoin.name, api::toMap(request), done);
        });
        const auto reply = co_await asking;
        const auto joined = reply.and_then(api::fromCbor<api::WorkerJoinReply>);
        if (!joined)
            co_return fail(joined.error());
        const auto credentials = security::Credentials::fromPem(
            joined->certificate.toLatin1(), key, joined->ca.toLatin1());
        workers->push_back(std::make_unique<SimulatedWorker>(
            request, *joined, credentials.value(), options.presenceTtl));
    }
    co_return {};
}

} // namespace

int main(int argc, char **argv)
{
    os::installEpollDispatcher();
    const QCoreApplication app(argc, argv);
    const QStringList words = QCoreApplication::arguments();
    const auto token = security::JoinToken::parse(words.value(1));
    if (words.size() != 6 || !token) {
        qCritical("usage: qd-bench-workers TOKEN VOTER FIRST COUNT PRESENCE_TTL");
        return 2;
    }
    QLoggingCategory::setFilterRules(QStringLiteral("qd.*.info=false\nqd.*.debug=false"));
    Workers workers;
    QTimer report;
    const Options options{*token, words[2], words[3].toInt(), words[4].toInt(), words[5].toInt()};
    joinAll(options, &workers).spawn(&report, [](const Result<void> &joined) {
        if (!joined) {
            qCritical().noquote() << "Cannot join:" << joined.error().text();
            QCoreApplication::exit(1);
        }
    });
    std::array<qsizetype, 4> printed{};
    QObject::connect(&report, &QTimer::timeout, [&] {
        std::array<qsizetype, 4> now{};
        for (const auto &worker : workers) {
            now[0] += worker->isPresent() ? 1 : 0;
            now[1] += worker->runningUnits();
            now[2] += worker->kubelet().isRegistered() ? 1 : 0;
            now[3] += worker->kubelet().readyPods();
        }
        if (std::exchange(printed, now) != now)
            QTextStream(stdout) << now[0] << ' ' << now[1] << ' ' << now[2] << ' ' << now[3]
                                << Qt::endl;
    });
    report.start(kReportMs);
    return QCoreApplication::exec();
}
