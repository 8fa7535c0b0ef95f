// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"
#include "shared/async/task.h"
#include "shared/formats/kube/patch_type.h"

namespace qd::kube {

enum class FieldValidation { Ignore, Warn, Strict };

/// A user, as the subjects of role bindings name them.
struct Requester {
    QString name;
    QStringList groups;
    QString uid = {};
    QMap<QString, QStringList> extra = {};
};

struct WriteOptions {
    QString manager; ///< the field manager; empty: a built-in component, which records no fields
    bool dryRun = false;
    bool status = false; ///< the status subresource
    bool force = false;  ///< server-side apply takes over conflicting fields
    FieldValidation fieldValidation = FieldValidation::Warn;
    QString uid = {};                        ///< of a new mirror pod; empty: generated
    std::optional<Requester> requester = {}; ///< empty: may do everything
    Requester user = {};                     ///< for webhooks; empty: a built-in component
    QString version = {};                    ///< of a custom kind; empty: the storage version
    bool ephemeral = false;                  ///< the subresource ephemeralcontainers
    bool approval = false;                   ///< with `status`: the subresource approval
    bool scale = false;                      ///< for the subresource scale
};

struct Written {
    ObjectPtr object;
    bool created = false;
    QStringList warnings;
};

struct DeleteOptions {
    enum class Propagation { Default, Background, Foreground, Orphan };
    Propagation propagation = Propagation::Default;
    std::optional<qint64> gracePeriodSeconds;
    QString uid;                 ///< a precondition, if not empty
    quint64 resourceVersion = 0; ///< a precondition, if not 0
    bool dryRun = false;
    bool isEviction = false; ///< fails with 429 if a disruption budget forbids it
    Requester user = {};
    /// For a pod's condition DisruptionTarget, which an eviction sets by default.
    QString disruptionReason = {};
    QString disruptionMessage = {};
};

struct Removed {
    ObjectPtr object;
    bool gone = false; ///< false: it waits for finalizers or for its containers to stop
    QStringList warnings = {};
};

/// Edits a copy of the current version. It may run several times. An error cancels the write.
using Mutation = std::function<Result<void>(QJsonObject &object)>;

/// Writes API objects, for the API server and the built-in components alike.
///
/// When a write succeeds, this node's Cache already includes it. A write that changes nothing is
/// not stored. Errors are those of shared/formats/kube/status.h, or the store's (code::noLeader,
/// code::unknownOutcome, ...); after the latter, await Cache::sync() before deciding again.
class Api {
public:
    virtual ~Api() = default;

    /// These check types, apply defaults and validate. Objects carry their namespace. An update or
    /// patch that has a resourceVersion is conditional on it.
    virtual Task<Written> create(Kind kind, QJsonObject object, WriteOptions options) = 0;
    virtual Task<Written> update(Kind kind, QJsonObject object, WriteOptions options) = 0;
    virtual Task<Written>
    patch(Key key, PatchType type, QJsonValue patch, WriteOptions options) = 0;

    /// A pod on a node is only marked, until its kubelet deletes it with a grace period of 0. A
    /// namespace gets the phase Terminating, and goes when spec.finalizers is empty. Foreground and
    /// Orphan add the finalizers "foregroundDeletion" and "orphan" for the garbage collector.
    virtual Task<Removed> remove(Key key, DeleteOptions options) = 0;

    /// For built-in components: changes any field, without validation, and retries on conflicts.
    /// NotFound if the object is gone or has another UID (an empty `uid` matches any). Like
    /// update(), it increments the generation and removes a deleted object that has no finalizers.
    virtual Task<ObjectPtr> mutate(Key key, QString uid, Mutation mutation) = 0;

    /// Creates those of the system namespaces, default roles and classes, and `kubernetes` Service
    /// that are missing.
    virtual Task<> activate() = 0;
};

} // namespace qd::kube
