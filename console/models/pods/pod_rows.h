// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/informer.h"
#include "console/models/pods/pod_table_reader.h"

#include <set>

namespace qd::models {

/// Mirrors pods as the rows of the server's Table; objects() stays empty. It fails with
/// code::unsupported if the server has no Table with the usual columns.
class PodRows : public kubeclient::Informer {
public:
    struct Pod {
        mutable ListedRow row;   ///< its key does not change
        mutable int listing = 0; ///< the last one that had it
    };
    struct ByKey {
        using is_transparent = void;
        static std::string_view of(std::string_view key) { return key; }
        static std::string_view of(const Pod &pod) { return pod.row.keyBytes(); }
        bool operator()(const auto &a, const auto &b) const { return of(a) < of(b); }
    };
    /// Receives each change. It must not destroy the informer.
    using Handler = std::function<void(const ListedRow &row, bool isRemoved)>;

    PodRows(const kubeclient::Client &client, const QString &ns, Handler onChange);

    const std::set<Pod, ByKey> &pods() const { return m_pods; }
    /// Null if there is no such pod.
    ListedRow row(const QString &key) const;
    /// The pod with only its identity, labels and owners; empty if there is none.
    QJsonObject outline(const QString &key) const;
    static bool isOutline(const QJsonObject &object) { return object.contains(u"$outline"); }

private:
    Task<kubeclient::Listing> fetch() override;
    std::optional<Error> applyEvents(const QByteArrayList &lines) override;
    void clear() override;
    void dropUnlisted();
    void take(const ListedRow &row);
    Task<QByteArray> requestPage(const QString &token);

    Handler m_onChange;
    std::set<Pod, ByKey> m_pods;
    /// During a listing, a worker thread uses it.
    std::shared_ptr<PodTableReader> m_reader = std::make_shared<PodTableReader>();
    TaskHandle m_pageRequest;
    int m_listing = 0;
};

} // namespace qd::models
