// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "agent/kube/server/engine/route.h"
#include "shared/formats/kube/labels.h"

#include <deque>

/// Which objects a list or a watch covers.
namespace qd::kube::server {

struct FieldRequirement {
    QByteArray path; ///< in the stored object
    QString value;
    bool negated = false;
};

/// Parses "a=b,c!=d". A field that the resource does not support is BadRequest.
Result<QList<FieldRequirement>>
parseFieldSelector(const ApiResource &resource, const QString &text);

struct Filter {
    Kind kind = Kind::Namespace;
    QString ns = {}; ///< empty: all
    Selector labels = {};
    QList<FieldRequirement> fields = {};

    bool matches(const Object &object) const;
};

/// Where a list continues: after this key, in the state at this revision.
struct Continuation {
    quint64 revision = 0;
    QString ns = {};
    QString name = {};

    QString encode() const;
    static Result<Continuation> decode(const QByteArray &token);
};

struct Page {
    std::vector<ObjectPtr> objects;
    std::optional<Continuation> next;
    qint64 remaining = 0; ///< objects after this page; counted only without selectors
};

/// The matching objects as of `from.revision`, which `history` must reach back to. The changes
/// since then are undone, so all pages of a list show one state. A `limit` of 0 means no limit.
Page selectPage(
    const State &state, const std::deque<Change> &history, const Filter &filter,
    const Continuation &from, qint64 limit);

/// The first change with a higher revision.
std::deque<Change>::const_iterator
changesAfter(const std::deque<Change> &history, quint64 revision);

/// The interval at which Kubernetes compacts etcd.
inline constexpr qint64 kListLifetimeMs = 300'000;

/// The revision of the state at kListLifetimeMs before `nowMs`, which is on the clock of
/// Change::recordedMs. It is 0 if the history has no change of that age.
quint64 oldestUnexpiredRevision(const std::deque<Change> &history, qint64 nowMs);

struct WatchEvent {
    const char *type;
    ObjectPtr object;
};
/// An object that enters the filter is ADDED, and one that leaves it is DELETED.
std::optional<WatchEvent> watchEventOf(const Filter &filter, const Change &change);

} // namespace qd::kube::server
