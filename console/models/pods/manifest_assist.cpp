// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/manifest_assist.h"

#include "console/models/pods/manifest_schema.h"

namespace qd::models {

void ManifestAssist::setModel(PodsModel *model)
{
    m_model = model;
    m_requests = std::make_unique<QObject>();
    m_documents.clear();
    m_error.clear();
    if (model)
        connect(
            model, &PodsModel::connectionChanged, m_requests.get(), [this] { setModel(m_model); });
}

void ManifestAssist::retry()
{
    if (!m_error.isEmpty())
        setModel(m_model);
}

QJsonObject ManifestAssist::document(const QString &path)
{
    if (m_documents.contains(path) || !m_model || !m_model->client())
        return m_documents.value(path);
    m_documents.insert(path, {});
    const kubeclient::Request request{.path = "/openapi/v3" + path};
    m_model->client()->send(request).spawn(m_requests.get(), [this, path](const auto &response) {
        if (response)
            m_documents.insert(path, response->object);
        else
            m_error = tr("Cannot load the cluster's OpenAPI: %1").arg(response.error().text());
        Q_EMIT loaded();
    });
    return {};
}

QJsonObject ManifestAssist::schemasOf(const QString &apiVersion)
{
    const QString path = (apiVersion.contains(u'/') ? "apis/" : "api/") + apiVersion;
    const bool isServed = kube::objectAt(document({}), "paths").contains(path);
    return isServed ? kube::objectAt(document(u'/' + path), "components.schemas") : QJsonObject();
}

QVariantMap ManifestAssist::suggest(int position)
{
    QStringList versions;
    for (const QString &path : kube::objectAt(document({}), "paths").keys()) {
        if (path.startsWith("api/") || (path.startsWith("apis/") && path.count(u'/') == 2))
            versions.append(path.section(u'/', 1));
    }
    const ManifestCursor cursor = manifestCursorAt(m_text, position);
    const QVariantList items = manifestSuggestions(cursor, schemasOf(cursor.apiVersion), versions);
    return {{"from", cursor.from}, {"to", cursor.to}, {"items", items}};
}

QVariantMap ManifestAssist::help(int position, const QString &key)
{
    ManifestCursor cursor = manifestCursorAt(m_text, position);
    if (cursor.place == ManifestCursor::InKey && !key.isEmpty())
        cursor.key = key;
    QVariantMap found = manifestHelp(cursor, schemasOf(cursor.apiVersion));
    if (found.value("text").toString().isEmpty())
        found.insert("text", m_error);
    return found;
}

} // namespace qd::models
