// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/open_context.h"

#include "console/client/kube/client.h"
#include "console/client/kube/gateway.h"
#include "console/client/kube/offline_api.h"
#include "console/client/session/refusal.h"
#include "shared/async/timeout.h"
#include "shared/base/single_shot_timer.h"
#include "shared/formats/kube/status.h"

#include <QPointer>
#include <QRegularExpression>
#include <QUrl>

namespace qd::kubeclient {
namespace {

constexpr int kProbePauseMs = 2'000;
constexpr int kReadinessPauseMs = 5'000;
constexpr std::chrono::seconds kProbeTimeout(10);

/// The server was not reached, or did not accept the credentials.
bool isOutage(const Error &error)
{
    if (!error.code.startsWith(u"kube."))
        return !error.code.isEmpty();
    return kube::httpCodeOf(error) == 401 || kube::httpCodeOf(error) > 500;
}

/// Forwards to a stream, and rewords its refusal.
class ContextStream final : public Stream {
public:
    explicit ContextStream(std::unique_ptr<Stream> inner)
        : m_inner(std::move(inner))
    {
        connect(m_inner.get(), &Stream::received, this, &Stream::received);
        connect(m_inner.get(), &Stream::drained, this, &Stream::drained);
        connect(m_inner.get(), &Stream::ended, this, &ContextStream::end);
        connect(m_inner.get(), &Stream::opened, this, [this] {
            warnings = m_inner->warnings;
            protocol = m_inner->protocol;
            Q_EMIT opened();
        });
    }
    void send(const QByteArray &message) override { m_inner->send(message); }
    qint64 queued() const override { return m_inner->queued(); }
    void setPaused(bool paused) override { m_inner->setPaused(paused); }
    /// Only the first call counts.
    void end(const Error &error)
    {
        if (m_inner->disconnect(this))
            Q_EMIT ended(plainRefusal(error));
    }

private:
    std::unique_ptr<Stream> m_inner;
};

class ContextClient final : public session::Client, public TransportProvider {
public:
    using Options = session::CallOptions;

    ContextClient(OpenContext context, std::shared_ptr<Transport> transport, ContextLink link)
        : m_context(std::move(context))
        , m_api(std::move(transport))
        , m_link(std::move(link))
    {
        m_link.hosts.prepend(QUrl(m_context.server).host());
        m_link.hosts.removeDuplicates();
        if (m_link.isInvited)
            m_probe.start(0);
    }

    State state() const override { return m_state; }
    QCborMap welcome() const override
    {
        const auto &[path, name, server, ns, namespaces] = m_context;
        return {
            {"cluster", QCborMap{{"name", name}}},
            {"node", QCborMap{{"name", server}}},
            {"role", "operator"},
            {"kubeconfig", QCborMap{
                               {"path", path},
                               {"name", name},
                               {"server", server},
                               {"namespace", ns},
                               {"namespaces", namespaces.join(u',')}}}};
    }
    QFuture<Result<QCborMap>>
    call(const QString &method, const QCborMap &params, const Options &options) override
    {
        if (m_link.isInvited)
            return callGateway(*kubeTransport(), method, params, options.deadlineMs, this);
        return session::finishedCall(fail(refusal()));
    }
    std::unique_ptr<session::Subscription>
    subscribe(const QString &collection, const QCborMap &) override
    {
        if (m_link.isInvited)
            return subscribeToGateway(kubeTransport(), collection);
        auto rows = std::make_unique<session::Subscription>();
        QTimer::singleShot(0, rows.get(), [raw = rows.get()] { Q_EMIT raw->failed(refusal()); });
        return rows;
    }
    std::unique_ptr<session::ByteStream>
    open(const QString &, const QCborMap &, const Options &) override
    {
        return session::refusedStream(refusal());
    }
    std::shared_ptr<Transport> kubeTransport() override
    {
        return offlineTransport([self = QPointer(this), api = m_api](const Request &request) {
            const ContextClient *const client = self;
            auto stream = std::make_unique<ContextStream>(
                (client ? client->m_api : api).transport().open(request));
            if (self) {
                connect(stream.get(), &Stream::opened, self, [self] { self->report({}); });
                connect(stream.get(), &Stream::ended, self, &ContextClient::takeEnd);
            }
            if (self && !request.value("watch").isEmpty()) {
                connect(
                    self->m_server.get(), &QObject::destroyed, stream.get(),
                    [watch = stream.get()] {
                        watch->end(fail(code::unreachable, "Changing to another node").value());
                    },
                    Qt::QueuedConnection);
            }
            return stream;
        });
    }

private:
    static Error refusal() { return fail(code::unsupported, "Not a Quarterdeck cluster").value(); }

    /// One request can fail while the server is up, so a probe decides. A credential plug-in that
    /// has failed must not run again unasked.
    void takeEnd(const Error &error)
    {
        if (!isOutage(error) || error.code == code::denied)
            return report(error);
        scheduleProbe(m_link.isInvited && m_isReady ? 0 : kProbePauseMs);
    }
    void scheduleProbe(int pauseMs)
    {
        if (!m_isProbing && (!m_probe.isActive() || m_probe.remainingTime() > pauseMs))
            m_probe.start(pauseMs);
    }
    /// Without a quorum, a server still accepts connections and some reads, but is not ready.
    void probe()
    {
        m_isProbing = true;
        auto reading = m_api.read({.path = "/readyz"});
        // Other users may be waiting for a sign-in.
        (m_link.isInvited ? withTimeout(std::move(reading), kProbeTimeout) : std::move(reading))
            .spawn(this, std::bind_front(&ContextClient::takeProbe, this));
    }
    void takeProbe(const Result<QByteArray> &response)
    {
        m_isProbing = false;
        Error error = response ? Error() : response.error();
        if (error.code.startsWith(u"kube.") && kube::httpCodeOf(error) >= 500)
            error = error.during("The cluster is not ready").as(code::unreachable);
        const bool isRejected = error.code == code::denied || kube::httpCodeOf(error) == 401;
        if (isRejected && m_link.isInvited)
            error.message =
                m_context.path.isEmpty()
                    ? "Your session has ended. Sign in again."
                    : "Your access has expired or was revoked. Ask for a new invitation.";
        m_isReady = !isOutage(error) || isRejected;
        if (!m_isReady) {
            m_hasLearnt = false;
            changeServer();
            scheduleProbe(++m_failedProbes < m_link.hosts.size() ? 0 : kProbePauseMs);
        } else if (!isRejected) {
            m_failedProbes = 0;
            if (m_link.isInvited && !std::exchange(m_hasLearnt, true))
                fromFuture(call("session", {}, {}))
                    .spawn(this, std::bind_front(&ContextClient::learn, this));
        }
        report(error);
    }
    void changeServer()
    {
        if (m_link.hosts.size() < 2 || !m_link.transportTo)
            return;
        m_link.hosts.append(m_link.hosts.takeFirst());
        QUrl server(m_context.server);
        server.setHost(m_link.hosts.first());
        const auto transport = m_link.transportTo(server.toString());
        if (!transport)
            return report(transport.error());
        m_api = kubeclient::Client(*transport);
        m_context.server = server.toString();
        m_server = std::make_unique<QObject>();
    }
    /// After a failure, the kubeconfig's lists remain, and the next probe asks again.
    void learn(const Result<QCborMap> &reply)
    {
        m_hasLearnt = reply.has_value();
        if (!reply)
            return;
        m_link.hosts += reply->value("hosts").toVariant().toStringList();
        m_link.hosts.removeDuplicates();
        const QStringList granted = reply->value("namespaces").toVariant().toStringList();
        if (m_link.learnsNamespaces && std::exchange(m_context.namespaces, granted) != granted)
            Q_EMIT stateChanged(m_state);
    }
    void report(const Error &error)
    {
        if (!m_isReady && !isOutage(error))
            return scheduleProbe(kProbePauseMs);
        if (error.code == code::denied)
            m_probe.stop();
        else if (m_link.checksReadiness && !isOutage(error))
            scheduleProbe(kReadinessPauseMs);
        const State state = isOutage(error) ? State::Reconnecting : State::Connected;
        if (std::exchange(m_state, state) != state)
            Q_EMIT stateChanged(state);
        if (state != State::Connected)
            Q_EMIT trouble(error);
    }

    OpenContext m_context;
    kubeclient::Client m_api;
    ContextLink m_link; ///< its first host is the current one
    std::unique_ptr<QObject> m_server = std::make_unique<QObject>(); ///< the watches end with it
    qsizetype m_failedProbes = 0;
    bool m_isReady = true;
    bool m_isProbing = false;
    bool m_hasLearnt = false;
    State m_state = State::Connecting;
    SingleShotTimer m_probe{[this] { probe(); }};
};

} // namespace

std::unique_ptr<session::Client> contextClient(
    const OpenContext &context, const std::shared_ptr<Transport> &transport,
    const ContextLink &link)
{
    return std::make_unique<ContextClient>(context, transport, link);
}

Error plainRefusal(Error error)
{
    static const QRegularExpression refusal(
        R"re(User "[^"]*" cannot (\w+) resource "([^"]+)" in API group "[^"]*")re"
        R"re((?: in the namespace "([^"]+)")?)re");
    const auto match = refusal.match(error.message);
    if (!kube::hasReason(error, "Forbidden") || !match.hasMatch())
        return error;
    const QString verb = match.captured(1);
    const QMap<QString, QString> verbs{{"get", "read"}, {"patch", "change"}, {"update", "change"}};
    error.message =
        QStringLiteral("This is forbidden: you may not %1 %2 in %3. Ask an administrator.")
            .arg(
                verbs.value(verb, verb), match.captured(2),
                match.hasCaptured(3) ? match.captured(3) : QStringLiteral("the whole cluster"));
    return error;
}

} // namespace qd::kubeclient
