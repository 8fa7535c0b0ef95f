// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/compose/compose.h"

#include <QSet>
#include <map>
#include <optional>

namespace qd::compose {

inline constexpr qsizetype kMaxFileBytes = 1 << 20;
inline constexpr qsizetype kMaxServices = 200;
inline constexpr int kMaxNesting = 16; ///< of variables, extends and directories
/// The budget of one conversion, in bytes read or produced. Each value and file costs extra.
inline constexpr qsizetype kMaxWork = 32 << 20;
inline constexpr qsizetype kValueCost = 128;
inline constexpr qsizetype kFileCost = 4096;

/// A YAML value and its origin. The accessors record their use, for Context::audit().
struct Value {
    enum class Kind { Null, Text, List, Map };
    using Fields = std::map<QString, Value>;

    QString file;
    int line = 0;
    Kind kind = Kind::Null;
    QString scalar;
    QString written; ///< the file's own text, if a variable has supplied a part of it
    std::vector<Value> items;
    Fields fields;
    QByteArray tag;
    bool isRelative = false; ///< a path, before it was resolved
    /// Of a variable's name in an included file: its value in that project.
    std::optional<QString> included = {};
    mutable Kind readAs = Kind::Null;
    mutable bool isHandled = false; ///< the audit skips it

    explicit operator bool() const { return kind != Kind::Null; }
    bool isEmpty() const { return scalar.isEmpty() && items.empty() && fields.empty(); }
    const QString &text() const { return read(Kind::Text).scalar; }
    const std::vector<Value> &list() const { return read(Kind::List).items; }
    const Fields &map() const { return read(Kind::Map).fields; }
    /// A null value if the key is missing.
    const Value &operator[](const QString &key) const;
    const Value &otherwise(const Value &fallback) const { return *this ? *this : fallback; }
    QStringList texts() const;
    /// Whether the whole text matches a literal pattern. Only then does it count as read.
    bool accept(const char *pattern) const;

    /// A new value with the same origin.
    Value make(Kind type) const { return {file, line, type}; }
    Value make(const QString &content) const { return {file, line, Kind::Text, content, written}; }
    /// Whether it may have a variable's value, and so a password.
    bool isSecret() const { return !written.isEmpty() && !written.contains(scalar); }
    /// Omits empty values.
    Value makeMap(const Variables &entries) const;
    QJsonValue toJson() const;

private:
    const Value &read(Kind type) const;
};

/// The state of one conversion. It keeps the first error; after that, spend() and read() fail.
struct Context {
    const Options &options;
    const Files &files;
    QString directory; ///< of the project
    Variables variables;
    Project project;
    std::optional<Error> error;
    qsizetype work = 0;
    qsizetype substitutions = 0; ///< counts the uses of variables that may be secret
    QSet<QString> reported;
    /// Only for variablesOf(). Then an invalid or missing value is no error.
    std::optional<QMap<QString, Variable>> references;
    bool isPortable = false; ///< Options::isPortable, or the file's x-quarterdeck-portable

    void warn(const Value &at, const QString &message);
    void reject(const Value &at, const QString &message);
    /// For what cannot work as it is written. The portable form only warns, and leaves it out.
    void refuse(const Value &at, const QString &message);
    /// For a setting that needs Quarterdeck's nodes. In the portable form, it warns and is false.
    bool supports(const Value &setting, const QString &name);
    /// For a setting that is never left out of a deployment. Portable objects that are only printed
    /// get a warning.
    void refuseToDeploy(const Value &at, const QString &message);
    /// Like supports(), for such a setting.
    bool requiresNodes(const Value &setting, const QString &name);
    bool spend(const Value &at, qsizetype cost);
    QByteArray read(const Value &at, const QString &path);
    QString readText(const Value &path);
    QString resolve(const QString &base, const QString &path) const;
    /// Refuses each value that was not read, or only warns if it is harmless. Rejects one that was
    /// read as another type.
    void audit(const Value &value, const QString &path, bool isHarmless = false);

    /// The value of the variable that `name` names; none if it is not set.
    std::optional<QString> variable(const Value &name) const;
    bool flag(const Value &value, bool fallback = false);
    qint64 number(const Value &value, qint64 fallback, int base = 10);
    qint64 seconds(const Value &value, qint64 fallback);
    qint64 bytes(const Value &value);
    qint64 millicores(const Value &value);
    /// Rejects a non-null value unless `isValid`. Returns whether there is a valid one.
    bool expect(const Value &value, bool isValid, const QString &expected);
};

} // namespace qd::compose
