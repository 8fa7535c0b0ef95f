// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/access/permission.h"

#include "console/client/kube/discovery.h"
#include "console/client/kube/open_context.h"
#include "shared/formats/kube/json.h"

namespace qd::models {

Permission::Permission(QObject *parent)
    : FeatureModel(parent)
{
    connect(this, &Permission::questionChanged, this, [this] { m_reviewSoon.schedule(); });
    connect(this, &FeatureModel::sessionChanged, this, [this] {
        if (!session())
            return;
        connect(session(), &ClusterSession::linkChanged, this, &Permission::questionChanged);
        connect(session(), &ClusterSession::linkChanged, this, &Permission::changed);
        Q_EMIT changed();
    });
}

void Permission::setClient(session::Client *client)
{
    m_client = client;
    m_reviews.reset();
    m_reviewSoon.schedule();
}

bool Permission::onlyReads() const
{
    return m_verb == u"get" || m_verb == u"list" || m_verb == u"watch";
}

QString Permission::reason() const
{
    if (!session())
        return {};
    if (session()->isReadOnly() && !onlyReads())
        return tr("This cluster is in read-only mode.");
    if (session()->role() == u"viewer" && (!onlyReads() || m_resource == u"secrets"))
        return tr("This needs the operator role.");
    if (!m_asked.isEmpty() && m_allowedIn.isEmpty())
        return tr("Your role in %1 does not allow this.").arg(m_asked.join(", "));
    return {};
}

void Permission::review()
{
    m_reviews = std::make_unique<QObject>();
    m_asked.clear();
    if (m_client && kubeclient::openContextOf(*m_client) && !m_resource.isEmpty())
        m_asked =
            m_namespace.isEmpty() ? kubeclient::namespacesOf(*m_client) : m_namespace.split(u',');
    m_allowedIn = m_asked;
    const QString type = m_resource.section(u'/', 0, 0);
    const kube::Resource *const known = kubeclient::findBuiltIn(type);
    // A request could run a credential plug-in again that has just failed.
    const bool isLive = session() && session()->link() == ClusterSession::Live;
    for (const QString &ns : isLive ? m_asked : QStringList()) {
        QJsonObject body{
            {"apiVersion", "authorization.k8s.io/v1"}, {"kind", "SelfSubjectAccessReview"}};
        const QJsonObject action{
            {"namespace", ns},
            {"verb", m_verb},
            {"name", m_name},
            {"group", known ? known->group : type.section(u'.', 1)},
            {"resource", known ? known->plural : type.section(u'.', 0, 0)},
            {"subresource", m_resource.section(u'/', 1)}};
        kube::setAt(body, "spec.resourceAttributes", action);
        kubeclient::Client(kubeclient::sessionTransport(*m_client))
            .send(
                {"POST",
                 "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
                 {},
                 "application/json",
                 kube::toCompactJson(body)})
            .spawn(m_reviews.get(), [this, ns](const Result<kubeclient::Written> &reply) {
                if (reply && !kube::boolAt(reply->object, "status.allowed", true) &&
                    m_allowedIn.removeOne(ns))
                    Q_EMIT changed();
            });
    }
    Q_EMIT changed();
}

} // namespace qd::models
