// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QTranslator>

class QQmlEngine;

namespace qd::window {

/// Translates the window into the language of the preference `language`, and follows its changes.
/// The catalogues in resources/translations have no contexts: a text has one translation.
class Language : public QTranslator {
public:
    /// `fallback` lists the languages to try when the preference is empty, such as "zh-Hans-CN".
    Language(QQmlEngine &engine, QStringList fallback);

    /// The shipped language that matches the first supported tag; "en" if none does.
    static QString match(const QStringList &tags);

    QString translate(
        const char *context, const char *source, const char *disambiguation, int n) const override;

private:
    void apply();

    QQmlEngine &m_engine;
    const QStringList m_fallback;
    QTranslator m_qtTranslator; ///< for Qt's own dialogs, if its translations are installed
};

} // namespace qd::window
