// SPDX-License-Identifier: GPL-3.0-or-later
// The catalogue of options says of each whether the engine acts on it: here it is held against the
// engine.
#include "agent/units/engine/options/option_setters.h"
#include "shared/formats/unitfile/known_keys.h"
#include "tests/support/proof.h"

using namespace qd;

namespace {

/// Whether somebody acts on it: the engine or, beside it, what enables units, fleet.
bool hasEffect(const QString &section, const QString &name)
{
    return section == u"Install" || section.startsWith(u"X-") || units::isActedOn(section, name);
}

} // namespace

class TestDirectives : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void theCatalogueKnowsWhatTheEngineActsOn()
    {
        QStringList wrong;
        for (const QString &section : unitfile::allSections()) {
            for (const QString &name : unitfile::knownOptions(section)) {
                const auto support = unitfile::directiveOf(section, name)->support;
                if ((support == unitfile::Support::Works) != hasEffect(section, name))
                    wrong.append(section + u'/' + name);
            }
        }
        // In shared/formats/unitfile/directives.txt: add or remove the "!" or "?" of the name.
        QCOMPARE(wrong.join(u' '), QString());
    }

    void eachOptionSaysWhatItIsFor()
    {
        for (const QString &section : unitfile::allSections()) {
            for (const QString &name : unitfile::knownOptions(section)) {
                const QString text = unitfile::directiveOf(section, name)->text;
                QVERIFY2(
                    text.endsWith(u'.') || text.endsWith(u')') || text.size() > 12,
                    qPrintable(section + u'/' + name));
                QVERIFY2(text.size() < 130, qPrintable(section + u'/' + name));
            }
        }
        QVERIFY(unitfile::knownOptions(QStringLiteral("Service")).size() > 200);
    }
};

QD_TEST_MAIN(TestDirectives)
#include "tst_directives.moc"
