// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/preferences.h"

#include <QDir>
#include <QJSEngine>
#include <QSettings>
#include <QUrl>

namespace qd::models {

Preferences &Preferences::instance()
{
    static Preferences preferences;
    return preferences;
}

Preferences *Preferences::create(QQmlEngine *, QJSEngine *)
{
    QJSEngine::setObjectOwnership(&instance(), QJSEngine::CppOwnership);
    return &instance();
}

QString Preferences::file() const
{
    return m_directory + QStringLiteral("/console.ini");
}

QString Preferences::clusterKey(const QString &profile, const char *name)
{
    return QStringLiteral("clusters/%1/%2").arg(QUrl::toPercentEncoding(profile), name);
}

void Preferences::setDirectory(const QString &directory)
{
    load(directory, false);
    if (directory.isEmpty())
        return;
    // Filters and recent palette entries name keys and units. QSettings keeps a file's mode.
    QDir().mkpath(directory);
    QFile settings(file());
    if (settings.exists() || settings.open(QIODevice::WriteOnly | QIODevice::NewOnly))
        settings.setPermissions(settings.permissions() & (QFile::ReadOwner | QFile::WriteOwner));
}

void Preferences::setScriptedDirectory(const QString &directory)
{
    load(directory, true);
}

void Preferences::load(const QString &directory, bool isScripted)
{
    m_directory = directory;
    m_isScripted = isScripted;
    m_values.clear();
    if (directory.isEmpty())
        return;
    const QSettings settings(file(), QSettings::IniFormat);
    const QStringList keys = settings.allKeys();
    for (const QString &key : keys) {
        if (!isScripted || (key.startsWith(u"clusters/") && key.endsWith(u"/readOnly")))
            m_values.insert(key, settings.value(key));
    }
}

QVariant Preferences::value(const QString &key, const QVariant &fallback) const
{
    QVariant value = m_values.value(key);
    if (!value.isValid())
        return fallback;
    switch (fallback.typeId()) {
    case QMetaType::Int: // QML passes whole numbers as int
        return value.convert(QMetaType::fromType<double>()) ? value : fallback;
    case QMetaType::Bool:
    case QMetaType::Double:
    case QMetaType::QString:
    case QMetaType::QStringList:
        return value.convert(fallback.metaType()) ? value : fallback;
    default:
        return value;
    }
}

void Preferences::setValue(const QString &key, const QVariant &value)
{
    const QVariant plain = value.metaType() == QMetaType::fromType<QJSValue>()
                               ? value.value<QJSValue>().toVariant()
                               : value;
    if (m_values.value(key) == plain)
        return;
    m_values.insert(key, plain);
    if (!stateDirectory().isEmpty())
        QSettings(file(), QSettings::IniFormat).setValue(key, plain);
    Q_EMIT changed(key);
}

} // namespace qd::models
