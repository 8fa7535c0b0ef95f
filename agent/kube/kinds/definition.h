// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/admission/field.h"
#include "agent/kube/core/api.h"
#include "agent/kube/core/state.h"
#include "agent/kube/schema/schema.h"

/// The built-in kinds that are not part of the enumeration Kind. Pure.
namespace qd::kube::kinds {

/// An object that is about to be stored.
struct Write {
    const State &state;
    Key key;
    QJsonObject object;
    QJsonObject previous;       ///< empty for a new object
    const Requester *requester; ///< null: may do everything
    qint64 nowMs = 0;
    Requester user = {}; ///< empty: a built-in component
    bool isApproval = false;
};

/// Storage, routes, discovery, OpenAPI, patches and garbage collection follow from this.
struct Definition {
    Resource resource;
    /// The kind's messages, in the format of schema/field_table.cpp.
    const char *fields = "";
    schema::DefaultRules defaults = {};
    /// Sets what the server generates, before validation. May be null.
    void (*complete)(const Write &write, QJsonObject &object) = nullptr;
    /// The metadata has been checked. `previous` is empty for a new object.
    void (*validate)(const admission::Field &object, const QJsonObject &previous) = nullptr;
    /// For checks that depend on other objects or on the user. May be null.
    Result<void> (*admit)(const Write &write) = nullptr;
    /// The columns of `kubectl get`, in the format of server/engine/table.cpp, and their cells.
    const char *columns = "";
    QJsonArray (*cells)(const Object &object, const QString &age, qint64 nowMs) = nullptr;
    /// The objects that every cluster starts with. May be null.
    QList<QJsonObject> (*initialObjects)(const State &state) = nullptr;
    /// Completes and checks a write of the status, for which none of the above runs. May be null.
    Result<void> (*writeStatus)(const Write &write, QJsonObject &object) = nullptr;
    /// For field selectors, beside the name and namespace; separated by spaces.
    const char *selectableFields = "";
};

/// Call it from the initializer of a variable at namespace scope.
Kind define(Definition definition);
/// Null for the kinds of the enumeration, and for custom kinds.
const Definition *definitionOf(Kind kind);

/// The name of the newest object that has this annotation set to "true"; empty if there is none.
QString defaultClassOf(const State &state, Kind kind, const QString &annotation);

} // namespace qd::kube::kinds
