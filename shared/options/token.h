// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>
#include <QString>

/// Command-line syntax. The parsers return one token at a time; each program keeps its own option
/// table, value checks and error messages.
namespace qd::options {

/// Declares one option.
struct Spec {
    QString name; ///< long name, without dashes
    bool takesValue = false;
    QChar letter = {}; ///< short name; null if there is none
    /// GNU style only. If set, the value is optional, and the next argument is used as the value
    /// only if all of it matches this regular expression.
    QString optionalValuePattern = {};
};

/// One option, operand or syntax error.
struct Token {
    enum class Kind {
        Option,
        Operand,
        Terminator, ///< "--"
        UnknownOption,
        MissingValue,
        UnexpectedValue, ///< GNU style only: "--switch=value"
    };

    Kind kind = Kind::Operand;
    QString text;             ///< the argument as written; in a group like "-abc", the unread part
    QString name = {};        ///< Spec::name, or the name as written if the option is unknown
    qsizetype specIndex = -1; ///< position in the option table; -1 if there is no match
    QString value = {};
    bool hasValue = false;
    bool isValueAttached = false; ///< "--name=value" or "-nvalue", not a separate argument
};

} // namespace qd::options
