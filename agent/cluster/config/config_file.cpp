// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/config/config.h"
#include "shared/base/invalid.h"
#include "shared/base/nesting_limits.h"
#include "shared/os/text_file.h"

// The one file that knows the TOML library: it is header-only and slow to compile.
#define TOML_EXCEPTIONS 0
// Some malformed table headers fail an assertion just before they are reported as errors.
#define TOML_ASSERT(expr) static_assert(true)
#include <toml++/toml.h>

namespace qd::node {

namespace {

QString place(const QString &path, const toml::source_region &source)
{
    return QStringLiteral("%1:%2").arg(path).arg(source.begin.line);
}

Result<QString> asText(const toml::node &node, const QString &where)
{
    if (const auto *text = node.as_string())
        return QString::fromStdString(text->get());
    if (const auto *number = node.as_integer())
        return QString::number(number->get());
    if (const auto *table = node.as_table()) { // metadata = { rack = "a" }
        QStringList pairs;
        for (const auto &[key, value] : *table) {
            const auto word = asText(value, where);
            if (!word)
                return word;
            pairs.append(QString::fromStdString(std::string(key.str())) + QLatin1Char('=') + *word);
        }
        return pairs.join(QLatin1Char(','));
    }
    return invalid(where + QStringLiteral(": expected a string, an integer or a table"));
}

} // namespace

Result<QMap<QString, Given>> readConfigFile(const QString &path)
{
    const auto text = readTextFile(path, kMaxConfigFileBytes);
    if (!text)
        return fail(uncapitalized(text.error()));
    if (const auto shallow = checkTomlNesting(*text); !shallow)
        return fail(shallow.error().during(path));
    const std::string bytes = text->toStdString();
    const toml::parse_result parsed = toml::parse(bytes, path.toStdString());
    if (!parsed)
        return invalid(QStringLiteral("%1: %2").arg(
            place(path, parsed.error().source()),
            QString::fromUtf8(parsed.error().description().data())));
    QMap<QString, Given> given;
    for (const auto &[key, value] : parsed.table()) {
        const QString name = QString::fromStdString(std::string(key.str()));
        const QString where = place(path, value.source());
        if (findSetting(name) == nullptr)
            return invalid(QStringLiteral("%1: unknown key \"%2\"").arg(where, name));
        const auto word = asText(value, where);
        if (!word)
            return fail(word.error());
        given.insert(name, {*word, where});
    }
    return given;
}

} // namespace qd::node
