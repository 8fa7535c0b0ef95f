// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/fleetctl/flags.h"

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
            return fail(
                code::badInput, QStringLiteral("flag needs an argument: %1").arg(token.text));
        if (token.kind != Kind::Option) {
            if (token.kind == Kind::Operand)
                rest.append(token.text);
            if (token.kind == Kind::Terminator || !anywhere)
                rest += parser.takeRest();
            continue;
        }
        if (isNumber(known.at(token.specIndex).fallback) && !isNumber(token.value))
            return fail(
                code::badInput,
                QStringLiteral("invalid argument \"%1\" for --%2").arg(token.value, token.name));
        out.m_values.insert(token.name, token.value);
        out.m_said.append(token.name);
    }
    *words = rest;
    return out;
}

void Flags::heedEnvironment(const QList<Flag> &known)
{
    for (const Flag &flag : known) {
        const QString name =
            QStringLiteral("FLEETCTL_") +
            QString(flag.name).replace(QLatin1Char('-'), QLatin1Char('_')).toUpper();
        const QString value = qEnvironmentVariable(name.toUtf8().constData());
        if (value.isEmpty() || isSaid(flag.name))
            continue;
        m_values.insert(flag.name, value);
        m_said.append(flag.name);
    }
}

bool Flags::isOn(const QString &name) const
{
    const QString value = m_values.value(name).toLower();
    return value == kTrue || value == QLatin1String("1") || value == QLatin1String("t");
}

} // namespace qd::fleetctl
