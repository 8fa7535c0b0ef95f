// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/upgrade/scripts.h"
#include "tests/support/proof.h"

using qd::upgrade::qtAdditionsIn;

class TestUpgradeScripts : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void eachAdditionIsFound()
    {
        const QList<std::pair<QString, QString>> cases{
            {"print('http://%1'.arg(host))", "String.prototype.arg"},
            {"print(`a ${form.arg(1)}`)", "String.prototype.arg"},
            {"text.replace(/\\/\\//, '').arg(1)", "String.prototype.arg"},
            {"(await reply.arrayBuffer()).toString()", "ArrayBuffer.prototype.toString"},
            {"const b = await r.arrayBuffer(); b.toString()", "ArrayBuffer.prototype.toString"},
            {"Atomics.wake(cells, 0)", "Atomics.wake"},
            {"new DataView(b).getUInt16(0)", "DataView.prototype.getUInt16"},
            {"try { f() } catch (x) { print(x.lineNumber) }", "Error.prototype.lineNumber"},
            {"print(new Error('a').fileName)", "Error.prototype.fileName"}};
        for (const auto &[source, name] : cases)
            QCOMPARE(qtAdditionsIn(source), QStringList{name});
    }

    void similarTextIsNoUse()
    {
        for (const char *source :
             {"", "// '%1'.arg(1)\n/* Atomics.wake(a) */ print('a.arg(1)')", "print(step.arg)",
              "class Command { arg(text) { return this; } } new Command().arg('-l')",
              "String.prototype.arg = function () {}; '%1'.arg(1)", "print(upload.fileName)",
              "catch (e) { e.lineNumber = 3; print(e.lineNumber) }", "new DataView(b).getUint8(0)",
              "const bytes = new Uint8Array(await r.arrayBuffer()); bytes.toString()", "'\\", "/*"})
            QVERIFY2(qtAdditionsIn(source).isEmpty(), source);
    }

    void callsThatNeedConsentAreNamed()
    {
        using qd::upgrade::unconsentedCallsIn;
        QCOMPARE(
            unconsentedCallsIn("cluster.api.trash.empty({all: true}); node.drain()"),
            QStringList({"drain", "trash.empty"}));
        for (const char *source :
             {"cluster.removeNode('a', {yes: true})", "// node.drain()", "app.remove()"})
            QVERIFY2(unconsentedCallsIn(source).isEmpty(), source);
    }

    void longRepetitionsEnd()
    {
        for (const char *part : {"a", "a=", "'", "`", "/*", "Error(", " ", ",arg(", "catch("})
            QVERIFY2(qtAdditionsIn(QString(part).repeated(100'000)).isEmpty(), part);
    }
};

QD_TEST_MAIN(TestUpgradeScripts)
#include "tst_upgrade_scripts.moc"
