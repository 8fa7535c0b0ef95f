// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QHash>
#include <QObject>
#include <QVariant>
#include <qqmlregistration.h>

class QJSEngine;
class QQmlEngine;

namespace qd::models {

/// The user's settings, kept in console.ini in the configuration directory. Without a directory
/// (the demo, screenshots and tests), they last until the next setDirectory().
class Preferences : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_SINGLETON

public:
    static Preferences &instance();
    static Preferences *create(QQmlEngine *, QJSEngine *);

    /// The key of a setting of one profile.
    static QString clusterKey(const QString &profile, const char *name);

    /// The configuration directory, which also holds the script library. May be empty.
    QString directory() const { return m_directory; }
    void setDirectory(const QString &directory);
    /// For --drive: starts from the defaults, except for read-only mode, and saves nothing.
    void setScriptedDirectory(const QString &directory);
    /// The place for drafts and histories. Empty if nothing is saved.
    QString stateDirectory() const { return m_isScripted ? QString() : m_directory; }

    /// The result has the type of `fallback`, if that is a bool, number, string or string list.
    Q_INVOKABLE QVariant value(const QString &key, const QVariant &fallback) const;
    Q_INVOKABLE void setValue(const QString &key, const QVariant &value);

Q_SIGNALS:
    void changed(const QString &key);

private:
    Preferences() = default;
    QString file() const;
    void load(const QString &directory, bool isScripted);

    QString m_directory;
    QHash<QString, QVariant> m_values;
    bool m_isScripted = false;
};

} // namespace qd::models
