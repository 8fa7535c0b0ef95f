// SPDX-License-Identifier: GPL-3.0-or-later
// A clang-tidy plug-in for tools/lint.py. clang-tidy 19 runs its checks over all of Qt and the
// standard library and then discards those findings, which takes most of its time.
#include <clang-tidy/ClangTidyCheck.h>
#include <clang-tidy/ClangTidyModule.h>
#include <clang-tidy/ClangTidyModuleRegistry.h>
#include <clang/AST/ASTConsumer.h>
#include <clang/Frontend/FrontendPluginRegistry.h>

namespace {

using clang::ast_matchers::MatchFinder;

/// Reports nothing. It limits the traversal of all checks to declarations outside system headers.
class SkipSystemHeaders : public clang::tidy::ClangTidyCheck {
public:
    using ClangTidyCheck::ClangTidyCheck;

    void registerMatchers(MatchFinder *finder) override
    {
        finder->addMatcher(clang::ast_matchers::translationUnitDecl(), this);
    }

    void check(const MatchFinder::MatchResult &result) override
    {
        std::vector<clang::Decl *> scope;
        // A precompiled header has only system headers, so its declarations need not be loaded.
        for (clang::Decl *declaration : result.Context->getTranslationUnitDecl()->noload_decls()) {
            const clang::SourceLocation location = declaration->getLocation();
            if (location.isValid() && !result.SourceManager->isInSystemHeader(location))
                scope.push_back(declaration);
        }
        result.Context->setTraversalScope(scope);
    }
};

/// Keeps the parser from instantiating function bodies that no check will traverse. Those of
/// constexpr functions and deduced return types are still instantiated.
class SkipSystemTemplates : public clang::PluginASTAction {
    struct Consumer : clang::ASTConsumer {
        void HandleCXXImplicitFunctionInstantiation(clang::FunctionDecl *function) override
        {
            const clang::SourceManager &sources = function->getASTContext().getSourceManager();
            if (!function->isDefined() && !function->getReturnType()->isUndeducedType() &&
                sources.isInSystemHeader(function->getLocation()))
                function->setHasSkippedBody();
        }
    };

    std::unique_ptr<clang::ASTConsumer>
    CreateASTConsumer(clang::CompilerInstance &, llvm::StringRef) override
    {
        return std::make_unique<Consumer>();
    }
    bool ParseArgs(const clang::CompilerInstance &, const std::vector<std::string> &) override
    {
        return true;
    }
    ActionType getActionType() override { return AddBeforeMainAction; }
};

class Module : public clang::tidy::ClangTidyModule {
public:
    void addCheckFactories(clang::tidy::ClangTidyCheckFactories &factories) override
    {
        factories.registerCheck<SkipSystemHeaders>("quarterdeck-skip-system-headers");
    }
};

const clang::tidy::ClangTidyModuleRegistry::Add<Module> kModule("quarterdeck", "Faster linting");
const clang::FrontendPluginRegistry::Add<SkipSystemTemplates>
    kAction("quarterdeck", "Faster parsing");

} // namespace
