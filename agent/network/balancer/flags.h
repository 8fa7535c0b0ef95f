// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QStringList>

namespace qd::balancer {

struct Flag {
    const char *name;
    const char *value; ///< its name in the help; null for a switch
    const char *help;
};

/// The values of each given flag, in order.
class Flags : public QMap<QString, QStringList> {
public:
    /// Go's syntax. -h and -help both set "help".
    static Result<Flags> parse(const QStringList &arguments, const QList<Flag> &known);

    QString text(const char *name, const QString &fallback = {}) const;
    bool isOn(const char *name) const;
    Result<int> number(const char *name, int fallback, int lowest, int highest) const;
};

void printHelp(const char *introduction, const QList<Flag> &known);

enum class Severity { Debug, Info, Warning, Error };

/// Writes confd's log format to standard error.
class CommandLog {
public:
    void write(Severity severity, const QString &message) const;
    /// Accepts the names that confd and vulcand use, in any case.
    Result<void> setLevel(const QString &name);
    QString level() const;

private:
    Severity m_level = Severity::Info;
};

} // namespace qd::balancer
