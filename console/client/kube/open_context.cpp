// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/open_context.h"

#include "console/client/kube/client.h"
#include "console/client/kube/offline_api.h"
#include "console/client/session/refusal.h"
#include "shared/base/single_shot_timer.h"
#include "shared/formats/kube/status.h"

#include <QPointer>

namespace qd::kubeclient {
namespace {

constexpr int kProbePauseMs = 2'000;

/// The server was not reached, or did not accept the credentials.
bool isOutage(const Error &error)
{
    if (!error.code.startsWith(u"kube."))
        return !error.code.isEmpty();
    return kube::httpCodeOf(error) == 401 || kube::httpCodeOf(error) > 500;
}

class ContextClient final : public session::Client, public TransportProvider {
public:
    using Options = session::CallOptions;

    ContextClient(OpenContext context, std::shared_ptr<Transport> transport)
        : m_context(std::move(context))
        , m_api(std::move(transport))
    {
    }

    State state() const override { return m_state; }
    QCborMap welcome() const override
    {
        const auto &[path, name, server, ns] = m_context;
        return {
            {"cluster", QCborMap{{"name", name}}},
            {"node", QCborMap{{"name", server}}},
            {"role", "operator"},
            {"kubeconfig",
             QCborMap{{"path", path}, {"name", name}, {"server", server}, {"namespace", ns}}}};
    }
    QFuture<Result<QCborMap>> call(const QString &, const QCborMap &, const Options &) override
    {
        return session::finishedCall(fail(refusal()));
    }
    std::unique_ptr<session::Subscription> subscribe(const QString &, const QCborMap &) override
    {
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
            auto stream = api.transport().open(request);
            if (self) {
                connect(stream.get(), &Stream::opened, self, [self] { self->report({}); });
                connect(stream.get(), &Stream::ended, self, &ContextClient::takeEnd);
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
        isOutage(error) && error.code != code::denied ? m_probe.schedule() : report(error);
    }
    void probe()
    {
        m_api.read({.path = "/version"}).spawn(this, [this](const Result<QByteArray> &response) {
            const Error error = response ? Error() : response.error();
            if (isOutage(error) && error.code != code::denied && kube::httpCodeOf(error) != 401)
                m_probe.schedule();
            report(error);
        });
    }
    void report(const Error &error)
    {
        const State state = isOutage(error) ? State::Reconnecting : State::Connected;
        if (std::exchange(m_state, state) != state)
            Q_EMIT stateChanged(state);
        if (state != State::Connected)
            Q_EMIT trouble(error);
    }

    OpenContext m_context;
    kubeclient::Client m_api;
    State m_state = State::Connecting;
    SingleShotTimer m_probe{[this] { probe(); }, kProbePauseMs};
};

} // namespace

std::unique_ptr<session::Client>
contextClient(const OpenContext &context, const std::shared_ptr<Transport> &transport)
{
    return std::make_unique<ContextClient>(context, transport);
}

} // namespace qd::kubeclient
