// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/options/token.h"

#include <QStringList>
#include <optional>

namespace qd::options {

/// Parses GNU-style options: "--name value", "--name=value", "-n value", "-nvalue" and groups such
/// as "-abc". Options and operands may be mixed, and every argument after "--" is an operand. Long
/// names cannot be abbreviated.
class GnuParser {
public:
    /// `arguments` does not include the program name.
    explicit GnuParser(QStringList arguments);

    bool atEnd() const { return m_arguments.isEmpty() && m_group.isEmpty(); }
    /// Requires !atEnd(). The table may differ between calls, for example after a subcommand.
    Token next(const QList<Spec> &specs);
    /// The next whole argument, or an empty string if there is none.
    QString peek() const { return m_arguments.value(0); }
    /// Consumes the remaining whole arguments without parsing them.
    QStringList takeRest();

private:
    Token parseOption(const QString &text, const QList<Spec> &specs);
    void takeSeparateValue(Token &token, const Spec &spec);

    QStringList m_arguments;
    QString m_group; ///< unread letters of a group of short options
    bool m_isTerminated = false;
};

/// Removes the first "--name value" or "--name=value" from `arguments` and returns the value.
/// The other arguments are not interpreted, so that they can be passed to another parser.
std::optional<QString> extractOption(QStringList &arguments, const QString &name);

} // namespace qd::options
