// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/options/token.h"

#include <QStringList>

namespace qd::options {

/// Parses flags in the style of Go's flag package: "-name value" or "-name=value", with one or two
/// dashes. A switch never consumes the next argument; its value is "true" unless one is attached.
///
/// Parsing continues after an operand or "--". To stop there, call takeRest().
class GoParser {
public:
    /// `arguments` does not include the program name.
    explicit GoParser(QStringList arguments);

    bool atEnd() const { return m_arguments.isEmpty(); }
    /// Requires !atEnd().
    Token next(const QList<Spec> &specs);
    /// Consumes the remaining arguments without parsing them.
    QStringList takeRest();

private:
    QStringList m_arguments;
};

} // namespace qd::options
