// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/flags.h"

#include "shared/base/invalid.h"
#include "shared/options/go_parser.h"

namespace qd::fleetctl {

namespace {

const QString kTrue = QStringLiteral("true");

bool isNumber(const QString &text)
{
    bool is = false;
    (void)text.toDouble(&is);
    return is;
}

/// A value that fails this test would otherwise be read as off, as 0 or as not given.
bool isValidFor(const Flag &flag, const QString &value)
{
    static const QStringList booleans{"1", "t", "true", "0", "f", "false"};
    if (flag.isSwitch)
        return booleans.contains(value.toLower());
    if (flag.name == u"ssh-port")
        return value.toUShort() != 0;
    if (isNumber(flag.fallback))
        return isNumber(value);
    // As in the original, an empty value resets a flag whose default is empty.
    return !value.isEmpty() || flag.fallback.isEmpty();
}

} // namespace

Result<Flags> Flags::take(const QList<Flag> &known, QStringList *words, bool anywhere)
{
    using Kind = options::Token::Kind;
    Flags out;
    QList<options::Spec> specs;
    for (const Flag &flag : known) {
        out.m_values.insert(flag.name, flag.fallback);
        specs.append({flag.name, !flag.isSwitch, flag.letter});
    }
    QStringList rest;
    for (options::GoParser parser(*words); !parser.atEnd();) {
        const options::Token token = parser.next(specs);
        if (token.kind == Kind::UnknownOption)
            return fail(code::badInput, QStringLiteral("unknown flag: %1").arg(token.text));
        if (token.kind == Kind::MissingValue)
            return invalid(QStringLiteral("flag needs an argument: %1").arg(token.text));
        if (token.kind != Kind::Option) {
            if (token.kind == Kind::Operand)
                rest.append(token.text);
            if (token.kind == Kind::Terminator || !anywhere)
                rest += parser.takeRest();
            continue;
        }
        if (!isValidFor(known.at(token.specIndex), token.value))
            return invalid(
                QStringLiteral("invalid argument \"%1\" for --%2").arg(token.value, token.name));
        out.m_values.insert(token.name, token.value);
        out.m_said.append(token.name);
    }
    *words = rest;
    return out;
}

Result<void> Flags::heedEnvironment(const QList<Flag> &known)
{
    for (const Flag &flag : known) {
        const QString name =
            QStringLiteral("FLEETCTL_") +
            QString(flag.name).replace(QLatin1Char('-'), QLatin1Char('_')).toUpper();
        const QString value = qEnvironmentVariable(name.toUtf8().constData());
        if (value.isEmpty() || isSaid(flag.name))
            continue;
        // FLEETCTL_VERSION often holds a version number for other purposes.
        if (!isValidFor(flag, value) && flag.name != u"version")
            return invalid(QStringLiteral("invalid value \"%1\" for %2").arg(value, name));
        m_values.insert(flag.name, value);
        m_said.append(flag.name);
    }
    return {};
}

bool Flags::isOn(const QString &name) const
{
    const QString value = m_values.value(name).toLower();
    return value == kTrue || value == QLatin1String("1") || value == QLatin1String("t");
}

} // namespace qd::fleetctl
