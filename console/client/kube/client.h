// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/transport.h"
#include "shared/async/task.h"
#include "shared/formats/kube/patch_type.h"
#include "shared/formats/kube/resources.h"

#include <QJsonArray>
#include <QJsonObject>

namespace qd::kubeclient {

inline constexpr qsizetype kMaxResponseBytes = 64 << 20;
inline constexpr int kListPageSize = 250;
/// The field in which an object from a Table carries the cells of its row.
inline constexpr QLatin1String kCellsField("$cells");

struct Query {
    QString ns; ///< empty: all namespaces
    QString labelSelector;
    QString fieldSelector;
    bool asTable = false;      ///< with the columns of `kubectl get`, if the server has them
    bool metadataOnly = false; ///< the objects of a Table have no spec or status
};

struct Listing {
    QList<QJsonObject> items; ///< with apiVersion and kind
    QString resourceVersion;
    QJsonArray columns; ///< a Table's columnDefinitions
};

struct WriteOptions {
    QString ns = QStringLiteral("default"); ///< for an object that names no namespace
    bool dryRun = false;
    bool force = false; ///< apply: take over fields that another manager owns
};

struct Written {
    QJsonObject object;
    QStringList warnings;
};

struct LogOptions {
    QString container;
    bool follow = false;
    bool previous = false;
    bool timestamps = false;
    int tailLines = -1; ///< negative: all
    int sinceSeconds = 0;
};

/// The Kubernetes API. A cheap value; its tasks and streams may outlive it.
class Client {
public:
    explicit Client(std::shared_ptr<Transport> transport);
    Transport &transport() const { return *m_transport; }

    Task<QJsonObject> get(const kube::Resource &type, const QString &ns, const QString &name) const;
    using PageHandler = std::function<void(const QList<QJsonObject> &items)>;
    /// Reads all pages. With `onPage`, the items go there and the listing has only the version.
    Task<Listing>
    list(const kube::Resource &type, const Query &query, const PageHandler &onPage = {}) const;

    /// These three take any kind that the server's discovery lists, and refuse unknown fields.
    Task<Written> create(const QJsonObject &object, const WriteOptions &options = {}) const;
    /// Server-side apply, as the field manager "quarterdeck".
    Task<Written> apply(const QJsonObject &object, const WriteOptions &options = {}) const;
    /// Fails with a conflict if the object has a resourceVersion that is no longer current.
    Task<Written> replace(const QJsonObject &object, const WriteOptions &options = {}) const;
    /// The stored object that a manifest describes.
    Task<QJsonObject> getStored(const QJsonObject &manifest, const QString &defaultNs) const;

    Task<Written> patch(
        const kube::Resource &type, const QString &ns, const QString &name, kube::PatchType format,
        const QByteArray &body) const;
    /// Dependents are deleted in the background. With `uid`, only that incarnation is deleted.
    Task<Written> remove(
        const kube::Resource &type, const QString &ns, const QString &name,
        const QString &uid = {}) const;
    Task<Written>
    scale(const kube::Resource &type, const QString &ns, const QString &name, int replicas) const;

    /// Plain text.
    std::unique_ptr<Stream>
    logs(const QString &ns, const QString &pod, const LogOptions &options) const;
    /// Any request with a JSON object as its response.
    Task<Written> send(const Request &request) const;
    /// Any request, with its response as it is.
    Task<QByteArray> read(const Request &request) const;

private:
    std::shared_ptr<Transport> m_transport;
};

/// `next` is the previous page's continue token.
Request pageRequest(const kube::Resource &type, const Query &query, int limit, const QString &next);
/// The objects of a list or a Table, with apiVersion and kind.
QList<QJsonObject> itemsOf(const QJsonObject &page, const kube::Resource &type);
QString podPath(const QString &ns, const QString &pod, const char *subresource);

} // namespace qd::kubeclient
