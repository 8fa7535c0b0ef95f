// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/api.h"
#include "agent/kube/core/state.h"
#include "shared/base/random.h"

/// Turns a request and the current version of its object into a store write. Pure.
namespace qd::kube::registry {

/// The cluster IPs and node ports of a set of Services.
struct Taken {
    using Counts = QHash<qint64, int>; ///< how often each value is used
    Counts addresses = {};
    Counts nodePorts = {};

    void add(const QJsonObject &service, int count = 1);
    void note(const Change &change);
};

struct Inputs {
    const State &state;
    Key key;
    ObjectPtr current; ///< null if the object does not exist
    qint64 nowMs;
    Random &random;
    const Taken &taken; ///< by the Services of `state`
    /// Stop before validation, with the object that the mutating webhooks receive.
    bool proposesOnly = false;
    /// What those webhooks made of that object.
    std::optional<QJsonObject> mutated = {};
};

struct Decision {
    enum class Action { None, Put, Delete };
    Action action = Action::None;
    QJsonObject object;
    QStringList warnings = {};
    /// The write takes a cluster IP, a node port, or a part of a quota or a disruption budget.
    bool allocates = false;
};

/// The prefix, shortened if necessary, and five random characters.
QString generateName(const QString &prefix, Random &random);

Result<Decision>
decideCreate(const Inputs &in, const QJsonObject &object, const WriteOptions &options);
Result<Decision>
decideUpdate(const Inputs &in, const QJsonObject &object, const WriteOptions &options);
Result<Decision>
decidePatch(const Inputs &in, PatchType type, const QJsonValue &patch, const WriteOptions &options);
Result<Decision> decideDelete(const Inputs &in, const DeleteOptions &options);
Result<Decision> decideMutation(const Inputs &in, const QString &uid, const Mutation &mutation);

/// The last step of every change to an existing object: increments the generation, and chooses
/// between no write, a put, and the deletion of an object that nothing holds back any longer.
Decision settleChange(const Object &current, QJsonObject next, bool hasStatus = true);

} // namespace qd::kube::registry
