// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/value.h"

#include "shared/base/string_utils.h"
#include "shared/base/visible.h"
#include "shared/formats/yaml/yaml.h"
#include "shared/options/go_duration.h"
#include "shared/os/paths.h"
#include "shared/os/text_file.h"
#include "shared/os/utf16.h"

#include <QJsonArray>
#include <QRegularExpression>
#include <cmath>

namespace qd::compose {

const Value &Value::read(Kind type) const
{
    if (*this && (readAs == Kind::Null || type != kind))
        readAs = type;
    return *this;
}

const Value &Value::operator[](const QString &key) const
{
    static const Value missing;
    const auto found = map().find(key);
    return found == fields.end() ? missing : found->second;
}

QStringList Value::texts() const
{
    QStringList out;
    for (const Value &item : list())
        out += item.text();
    return out;
}

bool Value::accept(const char *pattern) const
{
    return kind == Kind::Text && matchesWhole(scalar, pattern) && read(Kind::Text);
}

Value Value::makeMap(const Variables &entries) const
{
    Value out = make(Kind::Map);
    for (auto entry = entries.begin(); entry != entries.end(); ++entry) {
        if (!entry->isEmpty())
            out.fields[entry.key()] = make(*entry);
    }
    return out;
}

QJsonValue Value::toJson() const
{
    if (kind == Kind::Null || kind == Kind::Text)
        return *this ? QJsonValue(scalar) : QJsonValue();
    QJsonArray array;
    for (const Value &item : items)
        array += item.toJson();
    QJsonObject object;
    for (const auto &[key, field] : fields)
        object.insert(key, field.toJson());
    return kind == Kind::List ? QJsonValue(array) : QJsonValue(object);
}

QString Warning::text() const
{
    return visible(line > 0 ? file + u':' + QString::number(line) + ": " + message : message);
}

void Context::warn(const Value &at, const QString &message)
{
    const Warning warning{os::relativePath(options.directory, at.file), at.line, message};
    if (!spend(at, kFileCost + message.size()) || reported.contains(warning.text()))
        return;
    reported.insert(warning.text());
    project.warnings += warning;
}

void Context::reject(const Value &at, const QString &message)
{
    if (error)
        return;
    const Warning problem{os::relativePath(options.directory, at.file), at.line, message};
    error = Error{code::badInput, problem.text()};
    error->detail = {{"file", problem.file}, {"line", QString::number(at.line)}};
}

void Context::refuse(const Value &at, const QString &message)
{
    if (isPortable)
        warn(at, message);
    else
        reject(at, message);
}

bool Context::supports(const Value &setting, const QString &name)
{
    if (isPortable)
        warn(setting, name + " is ignored in portable objects");
    setting.isHandled |= isPortable;
    return !isPortable;
}

void Context::refuseToDeploy(const Value &at, const QString &message)
{
    if (options.host)
        reject(at, message);
    else
        refuse(at, message);
}

bool Context::requiresNodes(const Value &setting, const QString &name)
{
    if (isPortable)
        refuseToDeploy(setting, name + " needs Quarterdeck's nodes; portable objects lack it");
    setting.isHandled |= isPortable;
    return !isPortable;
}

bool Context::spend(const Value &at, qsizetype cost)
{
    work += cost;
    if (work > kMaxWork && !error)
        reject(at, "The expanded project exceeds the limit of " + formatSize(kMaxWork));
    return !error;
}

QByteArray Context::read(const Value &at, const QString &path)
{
    const auto content = spend(at, kFileCost) ? files.read(path, kMaxFileBytes) : QByteArray();
    if (!content)
        reject(at, content.error().text());
    return content && spend(at, content->size()) ? *content : QByteArray();
}

QString Context::readText(const Value &path)
{
    const QByteArray bytes = read(path, path.text());
    // By the path, so that Linux can convert the stored files again.
    const auto text =
        decodeText(os::isWindowsPath(path.text()) ? os::fromMarkedUtf16(bytes) : bytes);
    if (!text)
        reject({path.text(), 1}, text.error().text());
    else if (const int line = firstNonUtf8Line(*text))
        reject({path.text(), line}, "Invalid UTF-8; save the file as UTF-8");
    return error ? QString() : QString::fromUtf8(*text).replace(u'\r', u'\n');
}

QString Context::resolve(const QString &base, const QString &path) const
{
    const bool isOnWindows = os::isWindowsPath(base);
    if (path != u"~" && !path.startsWith(u"~/") && !(isOnWindows && path.startsWith(u"~\\")))
        return os::joinPath(base, path);
    const QString home = options.environment.value(isOnWindows ? "USERPROFILE" : "HOME", "/root");
    return os::joinPath(home, u'.' + path.mid(1));
}

void Context::audit(const Value &value, const QString &path, bool isHarmless)
{
    static const QStringList kinds{"", "a single value", "a list", "a mapping"};
    if (!value || value.isHandled || !spend(value, path.size()))
        return;
    if (value.readAs == Value::Kind::Null && value.isEmpty())
        return;
    if (value.readAs == Value::Kind::Null && isHarmless)
        return warn(value, path + " is not supported, and is ignored");
    if (value.readAs == Value::Kind::Null)
        return refuse(value, path + " is not supported");
    if (value.readAs != value.kind)
        return reject(value, path + " must be " + kinds[int(value.readAs)]);
    for (size_t i = 0; i < value.items.size(); ++i)
        audit(value.items[i], path + u'[' + QString::number(i) + u']', isHarmless);
    for (const auto &[key, field] : value.fields) {
        if (key.startsWith(u"x-quarterdeck-allow") && field.readAs == Value::Kind::Null)
            reject(
                field, key + " restricts nothing here; set x-quarterdeck-allow-list on a service "
                             "that has ports");
        if (!key.startsWith(u"x-") || field.readAs != Value::Kind::Null)
            audit(field, path.isEmpty() ? key : path + u'.' + key, isHarmless);
    }
}

bool Context::expect(const Value &value, bool isValid, const QString &expected)
{
    if (!value || isValid)
        return bool(value);
    const bool isText = value.kind == Value::Kind::Text;
    const QString shown = isText ? QString(" \"" + value.scalar.left(80) + u'"') : QString();
    if (!references)
        reject(value, "Invalid value" + shown + "; expected " + expected);
    return false;
}

std::optional<QString> Context::variable(const Value &name) const
{
    return variables.contains(name.text()) ? variables.value(name.text()) : name.included;
}

bool Context::flag(const Value &value, bool fallback)
{
    const bool isValid = value.accept("(?i:true|false|yes|no|on|off|y|n)");
    return expect(value, isValid, "true or false") ? isYamlTrue(value.scalar.toUtf8()) : fallback;
}

qint64 Context::number(const Value &value, qint64 fallback, int base)
{
    bool isValid = false;
    const int parsed = QString(value.text()).replace("0o", "0").toInt(&isValid, base);
    return expect(value, isValid && parsed >= 0, "a whole number") ? parsed : fallback;
}

qint64 Context::seconds(const Value &value, qint64 fallback)
{
    const double ms = value.accept("0") ? 0 : options::parseGoDurationMs(value.text()).value_or(-1);
    const bool isGiven = expect(value, ms >= 0 && ms < 1e12, "a duration such as 1m30s");
    return isGiven ? qint64(std::ceil(ms / 1000)) : fallback;
}

qint64 Context::bytes(const Value &value)
{
    static const QRegularExpression size(R"(^(\d{1,15}(?:\.\d+)?) ?([kmgt]?)i?b?$)");
    const auto match = size.match(value.text().toLower());
    const auto power = double(QStringLiteral("bkmgt").indexOf(match.captured(2)));
    const double count = match.captured(1).toDouble() * std::pow(1024, power);
    const bool isGiven = expect(value, match.hasMatch() && count < 1e18, "a size such as 512m");
    return isGiven ? qint64(count) : 0;
}

qint64 Context::millicores(const Value &value)
{
    const bool isGiven = expect(value, value.accept(R"(\d{0,6}(\.\d*)?)"), "CPUs such as 0.5");
    return isGiven ? std::llround(value.scalar.toDouble() * 1000) : 0;
}

} // namespace qd::compose
