// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/containers/container_detail.h"

namespace qd::models {
namespace {

constexpr int kSelectionDelayMs = 120;

} // namespace

ContainerDetail::ContainerDetail(QStringList reloadFields, QObject *parent)
    : FeatureModel(parent)
    , m_reloadFields(std::move(reloadFields))
    , m_delay([this] { load(*m_client); }, kSelectionDelayMs)
{
}

void ContainerDetail::setClient(session::Client *client)
{
    if (m_client)
        m_client->disconnect(this);
    m_client = client;
    if (client) {
        connect(client, &session::Client::stateChanged, this, [this](session::Client::State state) {
            if (state == session::Client::State::Connected)
                reload();
        });
    }
    reload();
}

void ContainerDetail::setContainer(const QVariantMap &container)
{
    if (container == m_container)
        return;
    const QVariantMap before = std::exchange(m_container, container);
    const auto differs = [&](const QString &name) {
        return before.value(name) != container.value(name);
    };
    const bool nodeIsBack = before.value("stale").toBool() && differs("stale");
    if (nodeIsBack || std::any_of(m_reloadFields.begin(), m_reloadFields.end(), differs))
        reload();
    Q_EMIT containerChanged();
}

void ContainerDetail::reload()
{
    clear();
    const bool wanted = m_client != nullptr && !m_container.isEmpty();
    wanted ? m_delay.start() : m_delay.stop();
    setStatus(wanted);
}

QString ContainerDetail::field(const char *name) const
{
    return m_container.value(QLatin1String(name)).toString();
}

void ContainerDetail::setStatus(bool loading, const QString &errorText)
{
    if (loading == m_loading && errorText == m_errorText)
        return;
    m_loading = loading;
    m_errorText = errorText;
    Q_EMIT statusChanged();
}

} // namespace qd::models
