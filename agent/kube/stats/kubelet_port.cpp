// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/stats/kubelet_port.h"

#include "agent/kube/core/system_namespace.h"
#include "shared/base/log.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::stats {
namespace {

constexpr std::string_view kPortField = "status.daemonEndpoints.kubeletEndpoint.Port";
constexpr http::Limits kKubeletLimits{.headBytes = 16 << 10, .bodyBytes = 1024, .connections = 128};
/// Clients cause the renewals, so an unused port needs no timer. One that has refused the
/// certificate, as after a change of the CA, connects again.
constexpr qint64 kRenewOnConnectionMs = 60'000;
constexpr qint64 kRenewOnRequestMs = 86'400'000;
constexpr int kMaxRetryDoublings = 6;

} // namespace

KubeletPort::KubeletPort(const Context &context, NodePages &pages, Voter voter)
    : m_context(context)
    , m_pages(pages)
    , m_voter(std::move(voter))
    , m_node{Kind::Node, {}, context.nodeName}
{
    connect(&context.cache, &Cache::changed, this, [this](const Change &change) {
        if (const Key &key = change.object().key;
            (key == m_node || key == systemNamespaceKey()) && !m_timer.isActive())
            m_timer.start(0);
    });
    m_timer.start(0);
}

void KubeletPort::update()
{
    const ObjectPtr node = m_context.state().find(m_node);
    if (!node || stringAt(node->json, "status.nodeInfo.machineID") != m_context.machineId ||
        m_opening.isRunning() || !m_context.state().find(systemNamespaceKey()))
        return;
    // Until the upgrade's check is clean, a workload may need the usual port.
    const bool mayBeTaken = upgradeHistoryOf(m_context.state()).awaits(upgrade::Rule::KubeletPort);
    const quint16 wanted = mayBeTaken ? 0 : kUsualPort;
    if (std::exchange(m_wantedPort, wanted) != wanted)
        m_http.reset();
    if (m_http && integerAt(node->json, kPortField) == m_http->tlsPort())
        return;
    m_opening = open().spawn(&m_tasks, [this](const Result<void> &opened) {
        m_failures = opened ? 0 : m_failures + 1;
        if (m_failures == kMaxRetryDoublings)
            qCWarning(lcNode).noquote() << "Cannot open the kubelet port:" << opened.error().text();
        m_timer.start(500 << std::min(m_failures, kMaxRetryDoublings));
    });
}

Task<> KubeletPort::open()
{
    if (!m_http) {
        QD_CO_TRY(co_await renew());
        http::TlsContext tls = m_tls;
        tls.setSource([this] {
            renewIfOlderThan(kRenewOnConnectionMs);
            return Result<http::TlsContext>(m_tls);
        });
        auto server = std::make_unique<http::Server>(
            std::bind_front(&KubeletPort::accept, this), kKubeletLimits);
        const QHostAddress address(m_context.nodeIp);
        if (const auto usual = server->listenTls(address, m_wantedPort, tls); !usual) {
            QD_CO_TRY(server->listenTls(address, 0, tls));
            qCInfo(lcNode).noquote() << "The kubelet uses port" << server->tlsPort()
                                     << "instead:" << usual.error().text();
        }
        m_http = std::move(server);
    }
    const Mutation publish = [port = int(m_http->tlsPort())](QJsonObject &node) {
        setAt(node, kPortField, port);
        return Result<void>();
    };
    const QString anyUid;
    QD_CO_TRY(co_await m_context.api.mutate(m_node, anyUid, publish));
    co_return {};
}

Task<> KubeletPort::renew()
{
    m_renewedMs = m_context.clock.monotonicMs();
    QD_CO_TRY_ASSIGN(issued, co_await m_voter.certify());
    const http::TlsIdentity identity{issued->certificate, issued->key};
    QD_CO_TRY_ASSIGN(tls, http::TlsContext::make(identity));
    m_tls = *tls;
    co_return {};
}

void KubeletPort::renewIfOlderThan(qint64 ageMs)
{
    if (m_context.clock.monotonicMs() - m_renewedMs < ageMs)
        return;
    renew().spawn(&m_tasks, [](const Result<void> &renewed) {
        if (!renewed)
            qCWarning(lcNode).noquote()
                << "Cannot renew the kubelet's certificate:" << renewed.error().text();
    });
}

void KubeletPort::accept(const http::Request &request, const http::Answer &answer)
{
    renewIfOlderThan(kRenewOnRequestMs);
    const QByteArrayList words =
        request.field("Authorization").toByteArray().simplified().split(' ');
    if (words.size() != 2 || words[0].toLower() != "bearer")
        return answer.send(http::text(401, "Unauthorized"));
    const QString path =
        QString::fromLatin1(request.path.chopped(request.path.endsWith('/') ? 1 : 0));
    serve({m_node.name, path, words[1]}, request.method)
        .spawn(&m_tasks, [answer](const Result<http::Response> &page) {
            answer.send(
                page ? *page : http::text(httpCodeOf(page.error()), page.error().text().toUtf8()));
        });
}

Task<http::Response> KubeletPort::serve(api::KubeletAccess access, http::Method method)
{
    QD_CO_TRY(co_await m_voter.authorize(access));
    if (method != http::Method::Get && method != http::Method::Head)
        co_return http::text(405, "Method Not Allowed");
    co_return co_await m_pages.get(access.nodeName, access.path);
}

} // namespace qd::kube::stats
