// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/api.h"
#include "agent/kube/core/event_recorder.h"

namespace qd::kube::controllers {

/// The maximum number of bulk actions in one plan. A full plan is followed by another at once.
inline constexpr size_t kMaxBurst = 500;

/// The content of an Event about the plan's subject.
struct Notice {
    QString reason;
    QString message;
    EventType type = EventType::Normal;
};

/// One request to the API. Updates and removals are conditional on the version of `target`.
struct Action {
    enum class Type { Create, Update, Remove, Sync };

    Type type = Type::Sync;
    Kind kind = Kind::Pod;
    ObjectPtr target; ///< of Update and Remove
    QJsonObject json; ///< of Create and Update
    DeleteOptions::Propagation propagation = DeleteOptions::Propagation::Background;
    /// Adjacent bulk actions run in concurrent batches. Any other action runs alone, and must
    /// succeed before the plan continues.
    bool bulk = false;
    bool podEvents = false;  ///< record SuccessfulCreate, FailedDelete and so on
    QList<Notice> onSuccess; ///< events
};

/// The result of one reconcile.
struct Plan {
    /// The plan is abandoned if this object is deleted or its spec changes. May be null.
    ObjectPtr subject;
    std::vector<Action> actions;
    std::optional<qint64> requeueAtMs; ///< since 1970
    /// The minimum time to the next reconcile. It grows with the number of objects visited, which
    /// bounds the CPU share and the status write rate of a large workload.
    qint64 cooldownMs = 0;
    QList<Notice> notices = {}; ///< events that depend on no action

    bool isFull() const { return actions.size() >= kMaxBurst; }
    void requeueAt(qint64 ms) { requeueAtMs = std::min(ms, requeueAtMs.value_or(ms)); }

    void create(Kind kind, const QJsonObject &json, const QList<Notice> &onSuccess = {});
    /// Does nothing if `json` equals the target's.
    void
    update(const ObjectPtr &target, const QJsonObject &json, const QList<Notice> &onSuccess = {});

    /// Bulk actions. They are dropped if the plan is full.
    void createInBulk(Kind kind, const QJsonObject &json);
    void updateInBulk(const ObjectPtr &target, const QJsonObject &json);
    void remove(
        const ObjectPtr &target,
        DeleteOptions::Propagation propagation = DeleteOptions::Propagation::Background);
    /// The same for the pods of a workload, with events.
    void createPod(const QJsonObject &json);
    void removePod(const ObjectPtr &pod);

private:
    void addBulk(Action action);
};

} // namespace qd::kube::controllers
