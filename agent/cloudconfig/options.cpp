// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cloudconfig/options.h"

#include "shared/options/go_parser.h"

#include <QMap>

namespace qd::cloudconfig {

namespace {

struct Flag {
    const char *value; ///< what it takes; nullptr: it is a switch
    const char *help;
    Result<void> (*apply)(CloudinitOptions &, const QString &);
};

Result<void> setSwitch(bool &target, const QString &value)
{
    if (value != QLatin1String("true") && value != QLatin1String("false"))
        return fail(code::badInput, QStringLiteral("\"%1\" is neither true nor false").arg(value));
    target = value == QLatin1String("true");
    return {};
}

Result<void> setText(QString &target, const QString &value)
{
    if (value.isEmpty())
        return fail(code::badInput, QStringLiteral("the value is empty"));
    target = value;
    return {};
}

const QMap<QString, Flag> &flags()
{
    using Options = CloudinitOptions;
    static const QMap<QString, Flag> all{
        {QStringLiteral("validate"),
         {nullptr, "validate the user-data without applying it",
          [](Options &o, const QString &v) { return setSwitch(o.validateOnly, v); }}},
        {QStringLiteral("from-file"),
         {"PATH", "read user-data from a file",
          [](Options &o, const QString &v) { return setText(o.source.file, v); }}},
        {QStringLiteral("from-url"),
         {"URL", "download user-data from a URL",
          [](Options &o, const QString &v) { return setText(o.source.url, v); }}},
        {QStringLiteral("ignore-failure"),
         {nullptr, "exit with status 0 even if the user-data is invalid",
          [](Options &o, const QString &v) { return setSwitch(o.ignoreFailure, v); }}},
        {QStringLiteral("patience"),
         {"SECONDS", "time to wait for the source to become available (default: 300)",
          [](Options &o, const QString &v) {
              bool good = false;
              o.patienceMs = qint64(v.toUInt(&good)) * 1000;
              return good ? Result<void>()
                          : fail(code::badInput, QStringLiteral("\"%1\" is no number").arg(v));
          }}},
        {QStringLiteral("root"),
         {"DIR", "write files under this directory, for inspection",
          [](Options &o, const QString &v) { return setText(o.root, v); }}},
        {QStringLiteral("help"),
         {nullptr, "show this help",
          [](Options &o, const QString &v) { return setSwitch(o.help, v); }}},
        {QStringLiteral("version"), {nullptr, "show the version", [](Options &o, const QString &v) {
                                         return setSwitch(o.version, v);
                                     }}}};
    return all;
}

Result<void> checkSource(const CloudinitOptions &options)
{
    const int sources = int(!options.source.file.isEmpty()) + int(!options.source.url.isEmpty());
    if (options.help || options.version || sources == 1)
        return {};
    if (sources == 2)
        return fail(code::badInput, QStringLiteral("-from-file and -from-url: say one of them"));
    return fail(
        code::badInput,
        QStringLiteral("Provide at least one of -from-file, -from-url\n") + cloudinitHelp());
}

} // namespace

Result<CloudinitOptions> parseCloudinitOptions(const QStringList &words)
{
    using Kind = options::Token::Kind;
    QList<options::Spec> specs;
    for (auto it = flags().cbegin(); it != flags().cend(); ++it)
        specs.append({it.key(), it->value != nullptr});
    CloudinitOptions options;
    for (options::GoParser parser(words); !parser.atEnd();) {
        const options::Token token = parser.next(specs);
        if (token.kind == Kind::UnknownOption)
            return fail(
                code::badInput,
                QStringLiteral("flag provided but not defined: -%1\n").arg(token.name) +
                    cloudinitHelp());
        if (token.kind == Kind::MissingValue)
            return fail(
                code::badInput, QStringLiteral("flag needs an argument: -%1").arg(token.name));
        if (token.kind != Kind::Option)
            return fail(code::badInput, QStringLiteral("unexpected word \"%1\"").arg(token.text));
        if (const auto good = flags().value(token.name).apply(options, token.value); !good)
            return fail(good.error().during(QStringLiteral("-") + token.name));
    }
    if (const auto good = checkSource(options); !good)
        return fail(good.error());
    return options;
}

QString cloudinitHelp()
{
    QString out = QStringLiteral("usage: coreos-cloudinit [FLAGS]\n\n");
    for (auto it = flags().cbegin(); it != flags().cend(); ++it) {
        QString left = QStringLiteral("-") + it.key();
        if (it->value != nullptr)
            left += u'=' + QLatin1String(it->value);
        out += QStringLiteral("  %1 %2\n").arg(left, -22).arg(QLatin1String(it->help));
    }
    return out;
}

} // namespace qd::cloudconfig
