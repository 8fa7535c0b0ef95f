// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/formats/kube/patch_type.h"
#include "shared/formats/kube/resources.h"

#include <QJsonObject>
#include <optional>

/// Everything that follows from the table of API fields. Pure. Errors are those of
/// shared/formats/kube/status.h.
namespace qd::kube::schema {

inline constexpr qsizetype kMaxListItems = 50'000;
inline constexpr qsizetype kMaxUnknownFields = 100; ///< further ones are removed but not listed
inline constexpr qsizetype kMaxJsonPatchOperations = 10'000;
inline constexpr qsizetype kMaxJsonPatchCopyBytes = 3 << 20;
inline constexpr qsizetype kMaxJsonPatchDepth = 64;
/// Entries of managedFields with the operation Update. The oldest ones beyond it are merged.
inline constexpr qsizetype kMaxUpdateManagers = 10;

/// By message: a function that sets the defaults that depend on other fields.
using DefaultRules = QMap<QString, void (*)(QJsonObject &)>;
/// Extends the field table. Call it before main(); the table is parsed once.
void addMessages(const char *fields, const DefaultRules &defaults);

/// One version of a kind. A built-in kind has only one, and converts to it.
struct TypeInfo {
    TypeInfo(Kind of)
        : kind(of)
        , apiVersion(resourceOf(of).apiVersion())
        , hasStatus(resourceOf(of).has(Resource::Status))
    {
    }

    Kind kind;
    QString apiVersion;
    bool hasStatus;
    std::optional<QJsonObject> custom; ///< the structural schema of a custom kind
};

struct Conformed {
    QJsonObject object;
    QStringList unknownFields; ///< paths such as "spec.containers[0].imagee"
};

/// Checks types, removes unknown fields, nulls and the empty values that the API omits, and makes
/// quantities canonical. A wrong type is BadRequest.
Result<Conformed> conform(const TypeInfo &type, const QJsonObject &object);

/// Fills in the API's defaults for a conformed object, including empty structs such as `resources`.
/// Idempotent. Does not set what a server generates: UIDs, times, addresses, a Job's selector.
void applyDefaults(const TypeInfo &type, QJsonObject &object);

/// A request body of the type application/vnd.kubernetes.protobuf, as JSON with apiVersion and
/// kind. Covers the stored kinds, DeleteOptions, Scale, Eviction, Binding and the reviews.
Result<QJsonObject> decodeProtobuf(QByteArrayView body);

/// As parseJsonObject(), for a value of any type.
Result<QJsonValue> parseJsonValue(const QByteArray &text);

/// For every type but PatchType::Apply. The result is not conformed.
Result<QJsonObject>
applyPatch(Kind kind, PatchType type, const QJsonObject &current, const QJsonValue &patch);

struct FieldManager {
    QString name;
    QString time; ///< RFC 3339
    bool status = false;
    QString subresource = {}; ///< recorded for an update; empty: as `status` says
};

/// Server-side apply. Pass the configuration as it was sent: conform() would remove zeros such as
/// `paused: false`, which claim their field. Unknown fields are ignored. `current` is empty for a
/// new object. The result is conformed and defaulted, has its metadata.managedFields updated, and
/// equals `current` if nothing changes.
Result<QJsonObject> serverSideApply(
    const TypeInfo &type, const QJsonObject &current, const QJsonObject &configuration,
    const FieldManager &manager, bool force);

/// Updates metadata.managedFields of `after` for a write other than an apply. `before` is empty for
/// a new object. If `after` has no managedFields, it inherits those of `before`.
void recordUpdate(
    const TypeInfo &type, const QJsonObject &before, QJsonObject &after,
    const FieldManager &manager);

} // namespace qd::kube::schema
