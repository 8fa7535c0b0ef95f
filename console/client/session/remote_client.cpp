// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/session/remote_client.h"

#include "console/client/session/node_addresses.h"
#include "console/client/session/pairing.h"
#include "console/client/session/refusal.h"
#include "console/client/session/remote_stream.h"
#include "console/client/session/remote_subscription.h"
#include "shared/async/async.h"
#include "shared/base/log.h"
#include "shared/base/release.h"
#include "shared/net/security/access_id.h"
#include "shared/net/security/trust.h"
#include "shared/net/security/verify.h"
#include "shared/protocol/api/methods/cluster.h"

#include <QDeadlineTimer>
#include <QFutureWatcher>
#include <QScopeGuard>

namespace qd::session {
namespace {

constexpr int kFailoverMs = 10'000;
constexpr std::chrono::milliseconds kFailoverPoll{20};

QCborMap routed(const CallOptions &options)
{
    return options.node.isEmpty() ? QCborMap{} : QCborMap{{QStringLiteral("node"), options.node}};
}

/// Fails with code::unsupported if the agent's release is before kOldestRelease.
Task<rpc::Dialled> dialSupportedAgent(rpc::Target target, QObject *context)
{
    auto dialling =
        fromCallback<rpc::Dialled>([&](const auto &done) { rpc::dial(target, context, done); });
    QD_CO_TRY_ASSIGN(dialled, co_await dialling);
    QString version = dialled->welcome.value(QLatin1String("release")).toString();
    if (version.isEmpty()) { // the hello of 0.5 and older does not say
        // Queued, because the connection must not be destroyed inside its own callback.
        auto asking = fromCallback<QCborMap>([&](const auto &done) {
            dialled->connection->call(
                api::kAgentAbout.name, {}, target.timeoutMs,
                [context = QPointer(context), done](const Result<QCborMap> &reply) {
                    if (context)
                        QTimer::singleShot(0, context, [done, reply] { done(reply); });
                });
        });
        const auto about = co_await asking;
        if (!about && about.error().code != code::notFound)
            co_return fail(code::unreachable, target.address + ": " + about.error().text());
        version = about.value_or(QCborMap()).value(QLatin1String("version")).toString();
    }

    if (releaseOf(version) >= kOldestRelease)
        co_return *dialled;
    co_return fail(
        code::unsupported,
        QStringLiteral("The agent at %1 runs a release before %2, which this client does not "
                       "support. %3")
            .arg(target.address, kOldestRelease.toString(), adviceForOldRelease()));
}

} // namespace

RemoteClient::RemoteClient(Setup setup, QObject *parent)
    : Client(parent)
    , m_setup(std::move(setup))
    , m_addresses(m_setup.addresses)
{
}

RemoteClient::~RemoteClient()
{
    if (m_connection)
        m_connection->disconnect(this);
}

void RemoteClient::setState(State state)
{
    if (state == m_state)
        return;
    m_state = state;
    Q_EMIT stateChanged(state);
}

void RemoteClient::connectToCluster()
{
    if (m_state != State::Disconnected)
        return;
    m_failed = 0;
    m_next = 0;
    setState(State::Connecting);
    tryNext();
}

void RemoteClient::tryNext()
{
    if (m_addresses.isEmpty()) {
        setState(State::Disconnected);
        Q_EMIT trouble(
            {code::badInput,
             QStringLiteral("The profile has no address to connect to."),
             {},
             nullptr});
        return;
    }
    const QString address = m_addresses.at(m_next % m_addresses.size());
    rpc::Target target;
    std::tie(target.address, target.port) = splitAddress(address);
    target.tls = security::clientTls(m_setup.credentials, security::alpnControl);
    target.client = m_setup.clientName;
    target.timeoutMs = m_setup.connectMs;
    target.limits = m_setup.limits;
    target.tunnel = m_setup.tunnel;
    target.verify = [credentials = m_setup.credentials](const QSslSocket &socket) -> Result<void> {
        const auto node = security::verifyServer(socket.peerCertificateChain(), credentials);
        if (!node)
            return fail(node.error());
        return {};
    };
    m_attempt = std::make_unique<QObject>();
    dialSupportedAgent(target, m_attempt.get())
        .spawn(m_attempt.get(), [this, address](const Result<rpc::Dialled> &dialled) {
            m_attempt.release()->deleteLater();
            if (dialled) {
                connected(address, *dialled);
                return;
            }
            qCInfo(lcSession).noquote() << "cannot connect to" << address << dialled.error().text();
            Q_EMIT trouble(dialled.error());
            ++m_next;
            pauseThenRetry();
        });
}

void RemoteClient::pauseThenRetry()
{
    if (m_state == State::Disconnected)
        return;
    ++m_failed;
    // The other addresses are tried at once; a pause comes after a whole round, twice as long each.
    const qsizetype rounds = m_failed / qMax<qsizetype>(1, m_addresses.size());
    const bool roundOver = m_failed % qMax<qsizetype>(1, m_addresses.size()) == 0;
    const int pause = qMin<qint64>(
        m_setup.longestPauseMs, qint64(m_setup.firstPauseMs)
                                    << qBound(qsizetype(0), rounds - 1, qsizetype(10)));
    m_pause.start(roundOver ? pause : 0);
}

void RemoteClient::connected(const QString &address, const rpc::Dialled &dialled)
{
    m_failed = 0;
    m_connectedTo = address;
    m_connection = dialled.connection;
    m_welcome = dialled.welcome;
    m_welcome.insert(
        QStringLiteral("certificate"),
        security::accessId(security::keyId(m_setup.credentials.certificate)));
    m_welcome.insert(
        QStringLiteral("certificateName"),
        security::claimedIdentity(m_setup.credentials.certificate).name);
    m_connection->setIncoming([this](const QCborMap &frame) {
        routeFrame(frame);
        return true;
    });
    connect(m_connection.get(), &rpc::Connection::closed, this, &RemoteClient::lost);
    if (!m_connection->isOpen()) { // lost between the hello's answer and now
        lost({code::unreachable, QStringLiteral("The connection was lost."), {}, nullptr});
        return;
    }
    // Copied first: who hears that we are connected may subscribe, and that one starts by itself.
    const QList<QPointer<RemoteSubscription>> waiting(
        m_subscriptions.cbegin(), m_subscriptions.cend());
    learnAddresses(); // before the calls of a short command, which would not wait for it
    if (!m_connection)
        return;
    setState(State::Connected);
    for (const auto &subscription : waiting) {
        if (m_connection && subscription)
            start(*subscription);
    }
}

void RemoteClient::lost(const Error &why)
{
    qCInfo(lcSession).noquote() << "lost" << m_connectedTo << why.text();
    if (const auto connection = std::exchange(m_connection, nullptr)) {
        connection->disconnect(this);
        // It must not die inside its own signal.
        QMetaObject::invokeMethod(
            this, [connection] {}, Qt::QueuedConnection);
    }
    m_bySub.clear();
    for (RemoteSubscription *subscription : std::as_const(m_subscriptions))
        subscription->m_sub = 0;
    setState(State::Reconnecting);
    Q_EMIT trouble(why);
    if (m_state == State::Reconnecting)
        m_pause.start(0);
}

void RemoteClient::learnAddresses()
{
    m_connection->call(
        api::kNodeAddresses.name, api::toMap(api::NodeAddressQuery{.votersOnly = true}), 10'000,
        [self = QPointer<RemoteClient>(this)](const Result<QCborMap> &answer) {
            if (self && answer)
                self->takeAddressBook(*answer);
        });
}

void RemoteClient::takeAddressBook(const QCborMap &answer)
{
    if (const auto book = api::fromCbor<api::Items<api::NodeAddresses>>(answer))
        addAddresses(controlAddresses(book->items, splitAddress(m_connectedTo).first));
}

void RemoteClient::addAddresses(const QStringList &addresses)
{
    const qsizetype before = m_addresses.size();
    for (const QString &address : addresses) {
        if (!address.isEmpty() &&
            std::ranges::count(m_addresses, splitAddress(address), splitAddress) == 0)
            m_addresses.append(address);
    }
    if (m_addresses.size() != before)
        Q_EMIT addressesLearnt(m_addresses);
}

void RemoteClient::routeFrame(const QCborMap &frame)
{
    if (RemoteSubscription *const to = m_bySub.value(frame.value(QLatin1String("sub")).toInteger()))
        to->take(frame);
}

void RemoteClient::start(RemoteSubscription &subscription)
{
    subscription.discardIncomplete();
    m_connection->call(
        QStringLiteral("subscribe"), subscription.request(), 10'000,
        [self = QPointer<RemoteClient>(this),
         to = QPointer<RemoteSubscription>(&subscription)](const Result<QCborMap> &answer) {
            if (!self)
                return;
            if (!to) {
                // Nobody wants it any more, but the agent has begun.
                if (answer && self->m_connection)
                    self->m_connection->call(
                        QStringLiteral("unsubscribe"),
                        {{QStringLiteral("sub"), answer->value(QLatin1String("sub"))}}, 0, {});
                return;
            }
            if (!answer) {
                // Lost connections are made up for; what the agent refuses is refused for good.
                if (answer.error().code != code::unknownOutcome)
                    Q_EMIT to->failed(answer.error());
                return;
            }
            to->m_sub = answer->value(QLatin1String("sub")).toInteger();
            to->m_newEpoch = answer->value(QLatin1String("epoch")).toString();
            self->m_bySub.insert(to->m_sub, to);
        });
}

QFuture<Result<QCborMap>>
RemoteClient::call(const QString &method, const QCborMap &params, const CallOptions &options)
{
    if (!failsOver() || (m_connection && !m_setup.isRead(method)))
        return callOnce(method, params, options);
    const auto promise = std::make_shared<QPromise<Result<QCborMap>>>();
    promise->start();
    auto *const watcher = new QFutureWatcher<Result<QCborMap>>(this);
    connect(watcher, &QFutureWatcherBase::canceled, watcher, &QObject::deleteLater);
    connect(watcher, &QFutureWatcherBase::finished, watcher, &QObject::deleteLater);
    watcher->setFuture(promise->future());
    callOnAnyNode(method, params, options).spawn(watcher, [promise](const Result<QCborMap> &reply) {
        promise->addResult(reply);
        promise->finish();
    });
    return promise->future();
}

Task<QCborMap> RemoteClient::callOnAnyNode(QString method, QCborMap params, CallOptions options)
{
    std::optional<QDeadlineTimer> deadline; // from the first loss
    for (;;) {
        if (!m_connection && !deadline)
            deadline.emplace(kFailoverMs);
        while (!m_connection && !deadline->hasExpired())
            co_await sleepFor(kFailoverPoll);
        const std::weak_ptr<rpc::Connection> used = m_connection;
        auto future = callOnce(method, params, options);
        const auto cancellation = qScopeGuard([&future] {
            if (!future.isFinished())
                future.cancel();
        });
        auto calling = fromFuture(future);
        const auto reply = co_await calling;
        const bool isLost = !reply && reply.error().code == code::unknownOutcome &&
                            (used.expired() || !used.lock()->isOpen());
        if (!isLost || !m_setup.isRead(method) || (deadline && deadline->hasExpired()))
            co_return reply;
        deadline = deadline.value_or(QDeadlineTimer(kFailoverMs));
        co_await sleepFor(kFailoverPoll);
    }
}

QFuture<Result<QCborMap>>
RemoteClient::callOnce(const QString &method, const QCborMap &params, const CallOptions &options)
{
    if (!m_connection)
        return finishedCall(fail(code::unreachable, QStringLiteral("Not connected to a cluster.")));
    if (method == u"node.remove") // that node's address may be the only one known so far
        learnAddresses();
    const auto promise = std::make_shared<QPromise<Result<QCborMap>>>();
    promise->start();
    const QFuture<Result<QCborMap>> future = promise->future();
    const auto settle = [promise, self = QPointer(this),
                         isAddressBook = method == QLatin1String(api::kNodeAddresses.name)](
                            const Result<QCborMap> &result) {
        if (isAddressBook && result && self)
            self->takeAddressBook(*result);
        promise->addResult(result);
        promise->finish();
    };
    const qint64 id =
        m_connection->call(method, params, options.deadlineMs, settle, routed(options));
    auto *const watcher = new QFutureWatcher<Result<QCborMap>>(this);
    connect(
        watcher, &QFutureWatcherBase::canceled, this,
        [id, connection = QPointer<rpc::Connection>(m_connection.get())] {
            if (connection)
                connection->cancel(id);
        });
    connect(watcher, &QFutureWatcherBase::finished, watcher, &QObject::deleteLater);
    watcher->setFuture(future);
    return future;
}

std::unique_ptr<Subscription>
RemoteClient::subscribe(const QString &collection, const QCborMap &params)
{
    auto subscription = std::make_unique<RemoteSubscription>(*this, collection, params);
    if (m_connection)
        start(*subscription);
    return subscription;
}

std::unique_ptr<ByteStream>
RemoteClient::open(const QString &method, const QCborMap &params, const CallOptions &options)
{
    if (!m_connection)
        return std::make_unique<RemoteStream>(nullptr);
    const auto waiting = std::make_shared<QPointer<RemoteStream>>();
    const auto answered = [waiting](const Result<QCborMap> &answer) {
        if (answer && *waiting)
            (*waiting)->accept();
    };
    auto stream = std::make_unique<RemoteStream>(
        m_connection->open(method, params, options.deadlineMs, answered, routed(options)));
    *waiting = stream.get();
    return stream;
}

} // namespace qd::session
