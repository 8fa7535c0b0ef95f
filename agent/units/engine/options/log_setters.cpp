// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/engine/options/log_setters.h"

#include "shared/formats/unitfile/process_flags.h"

#include <algorithm>

namespace qd::units {

namespace {

using namespace setters;

/// LogExtraFields=: names that only the journal itself may give are left out.
void addLogFields(Loading &l, const QString &value)
{
    QList<QByteArray> &fields = l.unit.exec.logExtraFields;
    if (value.isEmpty())
        fields.clear();
    for (const QString &word : words(l, value)) {
        const QString name = word.section(u'=', 0, 0);
        const bool isName =
            !name.isEmpty() && !name.startsWith(u'_') &&
            std::all_of(name.begin(), name.end(), [](QChar c) {
                return (c >= u'A' && c <= u'Z') || (c >= u'0' && c <= u'9') || c == u'_';
            });
        if (isName && word.contains(u'='))
            fields.append(word.toUtf8());
    }
}

} // namespace

void addLogSetters(Setters &all, const QString &section)
{
    const auto exec = [&all, &section](const char *name, const Setter &setter) {
        all.insert(section + QLatin1String(name), setter);
    };
    exec("SyslogIdentifier", text([](Loading &l) -> QString & {
             return l.unit.exec.syslogIdentifier;
         }));
    exec("SyslogLevelPrefix", boolean([](Loading &l) -> bool & {
             return l.unit.exec.syslogLevelPrefix;
         }));
    exec(
        "SyslogLevel",
        parsed(
            [](Loading &l) -> int & { return l.unit.exec.syslogLevel; }, unitfile::parseLogLevel));
    exec(
        "SyslogFacility", parsed(
                              [](Loading &l) -> int & { return l.unit.exec.syslogFacility; },
                              unitfile::parseLogFacility));
    exec("LogLevelMax", [](Loading &l, const QString &value) {
        l.unit.exec.logLevelMax = unitfile::parseLogLevel(value).value_or(-1);
    });
    exec("LogExtraFields", addLogFields);
}

} // namespace qd::units
