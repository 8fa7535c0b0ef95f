// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/custom_resources.h"
#include "agent/kube/registry/engine/decision.h"

/// Calls conversion webhooks. An object is left as it is if it already has the target version, or
/// if its kind has no webhook. An empty `version` is the storage version.
namespace qd::kube::registry {

bool hasConversionWebhook(const State &state, Kind kind);

/// The objects are of one kind.
Task<std::vector<ObjectPtr>>
convertAll(const State *state, std::vector<ObjectPtr> objects, QString version);
Task<ObjectPtr> convert(const State *state, ObjectPtr object, QString version);
/// An empty object stays empty.
Task<QJsonObject> convertJson(const State *state, Kind kind, QJsonObject object, QString version);

/// The conversions of one write, which is decided in the version of its request. Another attempt
/// reuses them if the objects are the same.
class WriteConverter {
public:
    /// `beforeCall` runs before each call of the webhook.
    WriteConverter(QString version, std::function<void()> beforeCall)
        : m_version(std::move(version))
        , m_beforeCall(std::move(beforeCall))
    {
    }

    /// Converts Inputs::current.
    Task<> load(Inputs *in);
    /// Converts Decision::object. An unchanged object is written if it has an older storage
    /// version.
    Task<> store(const Inputs *in, Decision *decision);

private:
    QString m_version;
    std::function<void()> m_beforeCall;
    ObjectPtr m_stored;
    ObjectPtr m_loaded;
    QJsonObject m_decided; ///< without the metadata that the webhook cannot change
    QJsonObject m_converted;
};

} // namespace qd::kube::registry
