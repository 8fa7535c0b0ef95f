// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/scheduler/requirements.h"

#include "shared/formats/unitfile/fleet_section.h"
#include "shared/formats/unitfile/time_span.h"
#include "shared/formats/unitfile/unit_name.h"
#include "shared/formats/unitfile/values.h"

#include <QSet>
#include <algorithm>

namespace qd::fleet {

namespace {

using unitfile::Problem;

const QString kSection = QStringLiteral("X-Fleet");

/// One step of a pattern: what it matches at the head of `name`.
class Glob {
public:
    Glob(QStringView pattern, QStringView name)
        : m_pattern(pattern)
        , m_name(name)
    {
    }
    bool matches() { return from(0, 0); }

private:
    /// The class that begins after `[` at `p`; moves `p` behind its `]`. Nothing when it is broken.
    std::optional<bool> inClass(qsizetype &p, QChar c) const
    {
        const bool negated = p < m_pattern.size() && m_pattern[p] == u'^';
        if (negated)
            ++p;
        bool found = false;
        for (bool first = true; p < m_pattern.size(); first = false) {
            if (m_pattern[p] == u']' && !first) {
                ++p;
                return found != negated;
            }
            const auto low = member(p);
            auto high = low;
            if (low && p < m_pattern.size() && m_pattern[p] == u'-')
                high = member(++p);
            if (!low || !high)
                return std::nullopt;
            found = found || (*low <= c && c <= *high);
        }
        return std::nullopt;
    }
    std::optional<QChar> member(qsizetype &p) const
    {
        if (p < m_pattern.size() && m_pattern[p] == u'\\')
            ++p;
        if (p >= m_pattern.size())
            return std::nullopt;
        return m_pattern[p++];
    }
    /// Whether one element at `p` takes the character; moves `p` behind the element.
    bool takes(qsizetype &p, QChar c) const
    {
        const QChar head = m_pattern[p++];
        if (head == u'?')
            return c != u'/';
        if (head == u'[')
            return inClass(p, c).value_or(false);
        if (head != u'\\')
            return head == c;
        return p < m_pattern.size() && m_pattern[p++] == c;
    }
    /// Remembers the last `*` only: enough, since a later one can take whatever an earlier could.
    bool from(qsizetype p, qsizetype n) const
    {
        qsizetype star = -1;
        qsizetype mark = 0;
        while (n < m_name.size()) {
            if (p < m_pattern.size() && m_pattern[p] == u'*') {
                star = ++p;
                mark = n;
                continue;
            }
            qsizetype next = p;
            if (p < m_pattern.size() && takes(next, m_name[n])) {
                p = next;
                ++n;
            } else if (star >= 0 && m_name[mark] != u'/') {
                p = star;
                n = ++mark;
            } else {
                return false;
            }
        }
        while (p < m_pattern.size() && m_pattern[p] == u'*')
            ++p;
        return p == m_pattern.size();
    }

    QStringView m_pattern;
    QStringView m_name;
};

QString expanded(const QString &value, const QString &unit)
{
    QString out;
    for (qsizetype i = 0; i < value.size(); ++i) {
        const QChar next = i + 1 < value.size() ? value[i + 1] : QChar();
        const bool known = value[i] == u'%' && QStringLiteral("nNpi").contains(next);
        if (!known) {
            out += value[i];
            continue;
        }
        ++i;
        if (next == u'n')
            out += unit;
        else if (next == u'N')
            out += unitfile::nameStem(unit);
        else if (next == u'p')
            out += unitfile::namePrefix(unit);
        else
            out += unitfile::nameInstance(unit);
    }
    return out;
}

QStringList words(const QString &value)
{
    return value.split(u' ', Qt::SkipEmptyParts);
}

/// A key and its value, without blanks around them; nothing when it is not one pair.
std::optional<std::pair<QString, QString>> readPair(const QString &value)
{
    const QStringList pair = value.split(u'=');
    if (pair.size() != 2 || pair[0].trimmed().isEmpty() || pair[1].trimmed().isEmpty())
        return std::nullopt;
    return std::pair(pair[0].trimmed(), pair[1].trimmed());
}

/// A value that begins and ends with a quote is several: `"a=b" "c=d"`. So are several pairs with
/// blanks between them: `a=b c=d`.
QStringList parts(const QString &value)
{
    const QStringList all = words(value);
    const auto isPair = [](const QString &word) { return readPair(word).has_value(); };
    if (all.size() > 1 && !value.contains(u'"') && std::all_of(all.begin(), all.end(), isPair))
        return all;
    if (value.size() < 2 || !value.startsWith(u'"') || !value.endsWith(u'"'))
        return {value};
    QStringList out;
    const QStringList pieces = value.mid(1, value.size() - 2).split(u'"');
    for (qsizetype i = 0; i < pieces.size(); i += 2) // the odd ones stand between the quotes
        out.append(pieces[i]);
    return out;
}

/// Where a number that a unit states belongs; null: the key takes something else.
qint64 *numberOf(const QString &key, Requirements &need)
{
    if (key == QLatin1String("Memory"))
        return &need.uses.memory;
    if (key == QLatin1String("CPU"))
        return &need.uses.cpu;
    if (key == QLatin1String("Weight"))
        return &need.weight;
    if (key == QLatin1String("MovesOnFailure"))
        return &need.movesOnFailure;
    if (key == QLatin1String("MoveDelay"))
        return &need.moveDelay;
    return key == QLatin1String("MaxPerNode") ? &need.maxPerNode : nullptr;
}

/// "2G" of memory; "0.5", "2" or "200%" of processors, in thousandths; "1min 30s" of time, in
/// seconds; a plain number. Nothing when it is none.
std::optional<qint64> readNumber(const QString &key, const QString &value)
{
    constexpr double kMostCores = 1e6;
    constexpr quint64 kMostMemory = quint64(1) << 50;
    constexpr qint64 kMostWeight = 1'000'000;
    constexpr quint64 kLongest = 24 * 3'600 * unitfile::kSecond;
    if (key == QLatin1String("Memory")) {
        const auto size = unitfile::parseSize(value, 1024);
        const bool fits = size && *size > 0 && *size <= kMostMemory;
        return fits ? std::optional(qint64(*size)) : std::nullopt;
    }
    if (key == QLatin1String("MoveDelay")) {
        const auto span = unitfile::parseTimeSpan(value);
        const bool fits = span && *span >= unitfile::kSecond && *span <= kLongest;
        return fits ? std::optional(qint64(*span / unitfile::kSecond)) : std::nullopt;
    }
    bool ok = false;
    if (key == QLatin1String("CPU")) {
        const bool percent = value.endsWith(u'%');
        const double number = (percent ? value.chopped(1) : value).toDouble(&ok);
        const double cores = percent ? number / 100 : number;
        const bool fits = ok && cores >= 0.001 && cores <= kMostCores;
        return fits ? std::optional(qRound64(cores * 1000)) : std::nullopt;
    }
    const qint64 number = value.toLongLong(&ok);
    return ok && number >= 0 && number <= kMostWeight ? std::optional(number) : std::nullopt;
}

/// One option of the section into `out`. False: no such key.
bool take(const QString &key, const QString &value, Requirements &out)
{
    if (key == QLatin1String("MachineID")) {
        if (out.machineId.isEmpty())
            out.machineId = value;
    } else if (key == QLatin1String("MachineOf")) {
        out.peers += words(value);
    } else if (key == QLatin1String("Conflicts")) {
        out.conflicts += words(value);
    } else if (key == QLatin1String("Replaces")) {
        out.replaces += words(value);
    } else if (key == QLatin1String("Global")) {
        out.global = unitfile::isFleetYes(value);
    } else if (key == QLatin1String("RunOnce")) {
        out.runOnce = unitfile::isFleetYes(value);
    } else if (key == QLatin1String("SingleInstance")) {
        out.single = unitfile::isFleetYes(value);
    } else if (key == QLatin1String("Autonomous")) {
        out.autonomous = unitfile::parseBool(value).value_or(false);
    } else if (key == QLatin1String("MachineMetadata")) {
        if (const auto pair = readPair(value))
            out.metadata[pair->first].append(pair->second);
    } else {
        return false;
    }
    return true;
}

/// Global makes every other requirement but the metadata and Conflicts void (F39): no error, a
/// warning.
void applyGlobal(Requirements &need)
{
    if (!need.global)
        return;
    need.runOnce = false;
    need.single = false;
    need.maxPerNode = 0;
    need.movesOnFailure = 0;
    need.machineId.clear();
    need.peers.clear();
    need.replaces.clear();
}

/// Of a service of another type nobody can tell whether it has ended well, or was stopped.
void applyRunOnce(
    const QString &unit, const unitfile::UnitFile &file, Requirements &need,
    QList<Problem> *problems)
{
    const QString type = file.value(QStringLiteral("Service"), QStringLiteral("Type"));
    if (!need.runOnce || type == QLatin1String("oneshot"))
        return;
    need.runOnce = false;
    if (problems)
        problems->append(Problem{
            0, Problem::Error,
            QStringLiteral("Unit %1: RunOnce=true needs a service with Type=oneshot").arg(unit)});
}

QStringList stateDirectoriesOf(const QString &unitName, const unitfile::UnitFile &file)
{
    QStringList names;
    for (const QString &value : file.values("Service", "StateDirectory")) {
        if (value.isEmpty())
            names.clear();
        for (const QString &entry : value.split(u' ', Qt::SkipEmptyParts))
            names += expanded(entry.section(u':', 0, 0), unitName); // NAME[:LINK]
    }
    return names;
}

} // namespace

bool globMatches(const QString &pattern, const QString &name)
{
    return Glob(pattern, name).matches();
}

Requirements
readRequirements(const QString &unitName, const unitfile::UnitFile &file, QList<Problem> *problems)
{
    Requirements out;
    if (problems)
        *problems += unitfile::checkFleetSection(unitName, file);
    const auto say = [&](const unitfile::Option &option, Problem::Severity severity,
                         const QString &what) {
        if (problems)
            problems->append(Problem{option.line, severity, what});
    };
    for (const unitfile::Option &option : file.options) {
        if (option.section != kSection)
            continue;
        const QString key = unitfile::modernFleetKey(option.name);
        for (const QString &part : parts(option.value)) {
            const QString value = expanded(part.trimmed(), unitName);
            qint64 *const number = numberOf(key, out);
            if (value.isEmpty())
                continue;
            if (number != nullptr) {
                const auto read = readNumber(key, value);
                *number = read.value_or(*number);
                if (!read)
                    say(option, Problem::Error,
                        QStringLiteral("Unit %1: %2=%3 is not a valid number")
                            .arg(unitName, key, value));
            } else if (!take(key, value, out)) {
                say(option, Problem::Warning,
                    QStringLiteral("Unit %1: unrecognized requirement in [X-Fleet] section: \"%2\"")
                        .arg(unitName, option.name));
                break;
            } else if (key == u"Autonomous" && !unitfile::parseBool(value).has_value()) {
                say(option, Problem::Error,
                    QStringLiteral("Unit %1: invalid Autonomous=%2; expected true or false")
                        .arg(unitName, value));
            } else if (key == QLatin1String("MachineMetadata") && !readPair(value)) {
                say(option, Problem::Warning,
                    QStringLiteral("Unit %1: MachineMetadata=%2 is not KEY=VALUE: it has no effect")
                        .arg(unitName, value));
            }
        }
    }
    out.stateDirectories = stateDirectoriesOf(unitName, file);
    applyGlobal(out);
    applyRunOnce(unitName, file, out, problems);
    if (problems && out.autonomous == true && !isAutonomous(out, true))
        problems->append(Problem{
            0, Problem::Warning,
            QStringLiteral("Unit %1: Autonomous has no effect together with %2")
                .arg(unitName, whyNotAutonomous(out))});
    return out;
}

QString whyNotAutonomous(const Requirements &need)
{
    if (need.single)
        return QStringLiteral("SingleInstance=true");
    if (need.runOnce)
        return QStringLiteral("RunOnce=true");
    return need.autonomous == false ? QStringLiteral("Autonomous=false") : QString();
}

bool isAutonomous(const Requirements &need, bool isDefault)
{
    return need.autonomous.value_or(isDefault) && whyNotAutonomous(need).isEmpty();
}

Result<void> validate(const Requirements &need)
{
    const auto refuse = [](const QString &why) { return fail(code::badInput, why); };
    const auto clash = [](bool a, bool b) { return a && b; };
    const bool id = !need.machineId.isEmpty();
    if (clash(id, !need.peers.isEmpty()))
        return refuse(QStringLiteral("MachineID cannot be used with Peers"));
    if (clash(id, !need.conflicts.isEmpty()))
        return refuse(QStringLiteral("MachineID cannot be used with Conflicts"));
    if (clash(id, !need.replaces.isEmpty()))
        return refuse(QStringLiteral("MachineID cannot be used with Replaces"));
    if (clash(!need.conflicts.isEmpty(), !need.replaces.isEmpty()))
        return refuse(QStringLiteral("Conflicts cannot be used with Replaces"));
    // Each peer is matched against each pattern, which can take the product of their lengths.
    constexpr qsizetype kMaxMatchSteps = 10'000'000;
    if (need.peers.join(u' ').size() * (need.conflicts + need.replaces).join(u' ').size() >
        kMaxMatchSteps)
        return refuse(
            QStringLiteral("MachineOf and Conflicts or Replaces are too long: the product "
                           "of their lengths may be at most %1")
                .arg(kMaxMatchSteps));
    const QString text = QStringLiteral("unresolvable requirements: peer \"%1\" matches %2 \"%3\"");
    for (const QString &peer : need.peers) {
        for (const QString &glob : need.conflicts) {
            if (globMatches(glob, peer))
                return refuse(text.arg(peer, QStringLiteral("conflict"), glob));
        }
        for (const QString &glob : need.replaces) {
            if (globMatches(glob, peer))
                return refuse(text.arg(peer, QStringLiteral("replace"), glob));
        }
    }
    return {};
}

Result<void> validateName(const QString &name)
{
    const auto refuse = [](const QString &why) { return fail(code::badInput, why); };
    static const QSet<QString> types{
        QStringLiteral("automount"), QStringLiteral("busname"), QStringLiteral("device"),
        QStringLiteral("mount"),     QStringLiteral("path"),    QStringLiteral("scope"),
        QStringLiteral("service"),   QStringLiteral("slice"),   QStringLiteral("snapshot"),
        QStringLiteral("socket"),    QStringLiteral("swap"),    QStringLiteral("target"),
        QStringLiteral("timer")};
    static const QSet<QString> withInstances{
        QStringLiteral("path"), QStringLiteral("service"), QStringLiteral("socket"),
        QStringLiteral("target"), QStringLiteral("timer")};
    if (name.isEmpty())
        return refuse(QStringLiteral("unit name cannot be empty"));
    if (name.size() > 256)
        return refuse(QStringLiteral("unit name exceeds maximum length (256)"));
    const qsizetype dot = name.lastIndexOf(u'.');
    if (dot < 0)
        return refuse(QStringLiteral("unit name must contain \".\""));
    if (dot == name.size() - 1)
        return refuse(QStringLiteral("unit name cannot end in \".\""));
    const QString type = name.mid(dot + 1);
    if (!types.contains(type) || (name.contains(u'@') && !withInstances.contains(type)))
        return refuse(QStringLiteral("invalid unit type: \"%1\"").arg(type));
    for (const QChar c : name) {
        const bool plain = c.unicode() < 128 && c.isLetterOrNumber();
        if (!plain && !QStringLiteral(":-_.\\@").contains(c))
            return refuse(QStringLiteral("invalid character '%1' in unit name").arg(c));
    }
    if (name.startsWith(u'@'))
        return refuse(QStringLiteral("unit name cannot start in \"@\""));
    if (name.startsWith(u'_'))
        return refuse(QStringLiteral("unit name cannot start in \"_\": the store hides such keys"));
    return {};
}

bool isTemplate(const QString &name)
{
    const qsizetype at = name.indexOf(u'@');
    return at >= 0 && at + 1 == name.lastIndexOf(u'.');
}

} // namespace qd::fleet
