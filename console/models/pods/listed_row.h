// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/object_summary.h"

#include <QUuid>
#include <memory>

namespace qd::models {

/// What the replicas of a workload have in common.
struct SharedRow : ObjectRow {
    kube::StringMap labelMap;
    QByteArray metadata; ///< JSON with the labels and ownerReferences
    /// The search text of the cells before the name, after it, and after the address.
    std::array<QByteArray, 3> searched;

    /// Call it once the other fields are set.
    void fillSearched();
};

/// Negative: unknown.
struct RowUsage {
    qint32 millicores = -1;
    qint32 memoryMiB = -1;

    bool operator==(const RowUsage &) const = default;
};

/// An immutable ObjectRow in less memory. Copies share it. Texts are UTF-8.
class ListedRow {
    Q_GADGET
public:
    struct Own {
        std::string_view keyPrefix; ///< "Kind/namespace/"
        std::string_view name;
        std::string_view node;
        std::string_view address;
        QDateTime created;
        qint64 restarts = 0;
        QUuid uid;
    };

    /// A null row, for which only isNull() and key() may be called.
    ListedRow() = default;
    ListedRow(std::shared_ptr<const SharedRow> shared, const Own &own);
    static ListedRow of(const ObjectRow &row);

    bool isNull() const { return !m_data; }
    QString key() const { return m_data ? toText(keyBytes()) : QString(); }
    std::string_view keyBytes() const { return part(0, m_data->nodeAt); }
    std::string_view name() const { return part(m_data->nameAt, m_data->nodeAt); }
    std::string_view node() const { return part(m_data->nodeAt, m_data->addressAt); }
    std::string_view address() const { return part(m_data->addressAt, m_data->text.size()); }
    const SharedRow &shared() const { return *m_data->shared; }
    const QDateTime &created() const { return m_data->created; }
    qint64 restarts() const { return m_data->restarts; }
    QUuid uid() const { return m_data->uid; }
    RowUsage usage() const { return m_data->usage; }
    ListedRow withUsage(RowUsage usage) const;

    /// In the form of RowFilter::searchText().
    void appendSearchText(std::string &text) const;
    bool operator<(const ListedRow &other) const { return keyBytes() < other.keyBytes(); }
    static QString toText(std::string_view bytes) { return QString::fromUtf8(bytes); }

private:
    struct Data {
        std::shared_ptr<const SharedRow> shared;
        std::string text; ///< the key, the node and the address
        QDateTime created;
        QUuid uid;
        qint32 restarts = 0;
        quint32 nameAt = 0;
        quint32 nodeAt = 0;
        quint32 addressAt = 0;
        RowUsage usage = {};
    };

    std::string_view part(size_t from, size_t to) const
    {
        return {m_data->text.data() + from, to - from};
    }

    std::shared_ptr<const Data> m_data;
};

} // namespace qd::models
