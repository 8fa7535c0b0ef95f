// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/informer.h"
#include "console/models/pods/object_table.h"

#include <QUuid>

namespace qd::models {

/// Mirrors pods as the rows of the server's Table; objects() stays empty. It fails with
/// code::unsupported if the server has no Table with the usual columns.
class PodRows : public kubeclient::Informer {
public:
    struct Pod {
        ListedRow row;
        QUuid uid;
        int listing = 0; ///< the last one that had it
    };
    /// Receives each change; a removed row has only its key. It must not destroy the informer.
    using Handler = std::function<void(const ListedRow &row)>;

    PodRows(const kubeclient::Client &client, const QString &ns, Handler onChange);

    const std::map<QString, Pod> &pods() const { return m_pods; }
    /// The pod with only its identity, labels and owners; empty if there is none.
    QJsonObject outline(const QString &key) const;
    static bool isOutline(const QJsonObject &object) { return object.contains(u"$outline"); }

private:
    struct RowText;
    Task<kubeclient::Listing> fetch() override;
    std::optional<Error> applyEvents(const QByteArrayList &lines) override;
    void clear() override;
    void dropUnlisted();
    void take(const RowText &text, bool isDeleted);
    std::shared_ptr<const SharedRow> sharedPart(const RowText &text);

    Handler m_onChange;
    std::map<QString, Pod> m_pods;
    std::unordered_map<std::string, std::weak_ptr<const SharedRow>> m_shared; ///< by source text
    QSet<QString> m_nodeNames;
    size_t m_sweepAt = 0; ///< the size of m_shared at which its unused entries are removed
    int m_listing = 0;
};

} // namespace qd::models
