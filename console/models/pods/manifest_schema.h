// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QJsonObject>
#include <QVariantMap>

/// Completion and field help for block-style YAML, which may be incomplete. Pure.
namespace qd::models {

/// A longer text gets neither.
inline constexpr qsizetype kMaxAssistedLength = 256 << 10;

struct ManifestCursor {
    QString apiVersion;
    QString kind;
    QStringList path;     ///< of the enclosing map; "-" stands for a list item
    QStringList siblings; ///< that map's other keys
    QString key;          ///< on the cursor's line
    QString prefix;       ///< the part of the word before the cursor
    int column = 0;       ///< of the key
    int from = 0;         ///< the word's range in the text
    int to = 0;
    bool hasColon = false;
    enum { Elsewhere, InKey, InValue } place = Elsewhere;
};

ManifestCursor manifestCursorAt(const QString &text, int position);
/// {text, insert, note} for each. `schemas` are those of the API version's OpenAPI v3 document.
QVariantList manifestSuggestions(
    const ManifestCursor &cursor, const QJsonObject &schemas, const QStringList &apiVersions);
/// {title, text}; empty if the schemas do not have the field.
QVariantMap manifestHelp(const ManifestCursor &cursor, const QJsonObject &schemas);

} // namespace qd::models
