// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <QStringList>
#include <QVariantMap>

/// What an editor of unit files offers at the cursor, and says of what stands there. Pure: all that
/// is known of options comes from the catalogue in shared/formats/unitfile.
namespace qd::models {

struct Suggestion {
    QString text;   ///< as the list shows it
    QString insert; ///< what takes the place of what was begun
    QString note;   ///< a line about it; may be empty

    bool operator==(const Suggestion &) const = default;
};

struct Suggestions {
    int from = 0; ///< where what was begun begins
    int to = 0;   ///< and ends: at the cursor or, inside of a word, behind it
    QList<Suggestion> items;
};

struct UnitContext {
    QString unit;           ///< the unit's name: its type says which sections fit
    QStringList knownUnits; ///< by name, for values that are units
    bool ofFleet = false;   ///< it may have the section X-Fleet
};

/// At most 60, the likeliest first: sections after "[", options at the beginning of a line, values
/// after "=", specifiers after "%".
Suggestions suggestAt(const QString &text, int cursor, const UnitContext &context);

/// The option in whose line, or continued line, the cursor stands: {name, section, text, ignored
/// (bool)}. Of an unknown one: {name, section, text: ""}. Empty when there is none.
QVariantMap optionAt(const QString &text, int cursor);

} // namespace qd::models
