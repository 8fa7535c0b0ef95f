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

    /// Also the place for the console's other files. Empty if nothing is saved.
    QString directory() const { return m_directory; }
    void setDirectory(const QString &directory);

    /// The result has the type of `fallback`, if that is a bool, number, string or string list.
    Q_INVOKABLE QVariant value(const QString &key, const QVariant &fallback) const;
    Q_INVOKABLE void setValue(const QString &key, const QVariant &value);

Q_SIGNALS:
    void changed(const QString &key);

private:
    Preferences() = default;
    QString file() const;

    QString m_directory;
    QHash<QString, QVariant> m_values;
};

} // namespace qd::models
