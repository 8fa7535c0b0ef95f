// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/window/language.h"

#include "console/models/common/preferences.h"

#include <QCoreApplication>
#include <QLibraryInfo>
#include <QQmlEngine>

namespace qd::window {

Language::Language(QQmlEngine &engine, QStringList fallback)
    : m_engine(engine)
    , m_fallback(std::move(fallback))
{
    using models::Preferences;
    connect(&Preferences::instance(), &Preferences::changed, this, [this](const QString &key) {
        if (key != u"language")
            return;
        apply();
        m_engine.retranslate();
    });
    apply();
}

QString Language::match(const QStringList &tags)
{
    for (const QString &tag : tags) {
        const QLocale locale(tag);
        if (locale.language() == QLocale::English)
            break;
        if (locale.script() == QLocale::SimplifiedHanScript)
            return QStringLiteral("zh_CN");
    }
    return QStringLiteral("en");
}

QString Language::translate(const char *, const char *source, const char *, int n) const
{
    return QTranslator::translate("", source, nullptr, n);
}

void Language::apply()
{
    const QString chosen = models::Preferences::instance().value("language", QString()).toString();
    const QString name = match(chosen.isEmpty() ? m_fallback : QStringList{chosen});
    QCoreApplication::removeTranslator(this);
    QCoreApplication::removeTranslator(&m_qtTranslator);
    if (!load(":/quarterdeck/translations/" + name + ".qm"))
        return;
    QCoreApplication::installTranslator(this);
    if (m_qtTranslator.load(
            "qtdeclarative_" + name, QLibraryInfo::path(QLibraryInfo::TranslationsPath)))
        QCoreApplication::installTranslator(&m_qtTranslator);
}

} // namespace qd::window
