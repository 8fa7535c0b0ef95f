; SPDX-License-Identifier: GPL-3.0-or-later
; The installer for one user. package.py defines VERSION, TREE, ICON, REMOVALS, COMPRESSOR and OUTPUT.
Target amd64-unicode
SetCompressor ${COMPRESSOR}
RequestExecutionLevel user
ManifestDPIAware true
Name Quarterdeck
OutFile "${OUTPUT}"

!define KEY "Software\Microsoft\Windows\CurrentVersion\Uninstall\Quarterdeck"
InstallDir "$LOCALAPPDATA\Programs\Quarterdeck"
InstallDirRegKey HKCU "${KEY}" InstallLocation

!include MUI2.nsh
!include WinVer.nsh
!include WordFunc.nsh
!define MUI_ICON "${ICON}"
!define MUI_FINISHPAGE_RUN "$INSTDIR\bin\quarterdeck.exe"
!insertmacro MUI_PAGE_DIRECTORY
!insertmacro MUI_PAGE_INSTFILES
!insertmacro MUI_PAGE_FINISH
!insertmacro MUI_UNPAGE_CONFIRM
!insertmacro MUI_UNPAGE_INSTFILES
!insertmacro MUI_LANGUAGE English

; Every program loads this library, and a loaded library cannot be opened for writing.
!macro RequireNoRunningProgram
    ${DoWhile} ${FileExists} "$INSTDIR\bin\Qt6Core.dll"
        ClearErrors
        FileOpen $0 "$INSTDIR\bin\Qt6Core.dll" a
        ${IfNot} ${Errors}
            FileClose $0
            ${Break}
        ${EndIf}
        MessageBox MB_RETRYCANCEL "Quarterdeck is running. Close the console and qdctl first." /SD IDCANCEL IDRETRY +2
        Abort
    ${Loop}
!macroend

; SIGN is + or -. NSIS reads a value that exceeds its strings as empty, so a long PATH is left alone.
!macro ChangePath SIGN ADVICE
    System::Call 'advapi32::RegGetValueW(p 0xffffffff80000001, w "Environment", w "Path", i 0x1000ffff, p 0, p 0, *i 0 r1) i.r2'
    StrLen $0 ";;;$INSTDIR\bin"
    IntOp $1 $1 / 2
    IntOp $1 $1 + $0
    ${If} $1 < ${NSIS_MAX_STRLEN}
    ${AndIf} $2 U<= 2 ; success, or ERROR_FILE_NOT_FOUND
        ReadRegStr $0 HKCU Environment Path
        ${WordAdd} $0 ";" "${SIGN}$INSTDIR\bin" $0
        WriteRegExpandStr HKCU Environment Path $0
        SendMessage ${HWND_BROADCAST} ${WM_SETTINGCHANGE} 0 "STR:Environment" /TIMEOUT=1000
    ${Else}
        MessageBox MB_OK "Your PATH is too long for this installer to change. ${ADVICE} $INSTDIR\bin yourself." /SD IDOK
    ${EndIf}
!macroend

Function .onInit
    ${IfNot} ${AtLeastBuild} 18362 ; the first with UTF-8 as a program's code page
        MessageBox MB_ICONSTOP "Quarterdeck needs Windows 10, version 1903 or later." /SD IDOK
        Abort
    ${EndIf}
FunctionEnd

Section
    !insertmacro RequireNoRunningProgram
    ReadRegStr $3 HKCU "${KEY}" InstallLocation
    ${If} $3 != ""
    ${AndIf} ${FileExists} "$3\uninstall-quarterdeck.exe" ; or the earlier version's files and PATH entry would stay
        ExecWait '"$3\uninstall-quarterdeck.exe" /S _?=$3'
    ${EndIf}
    SetOutPath $INSTDIR
    WriteUninstaller "$INSTDIR\uninstall-quarterdeck.exe"
    WriteRegStr HKCU "${KEY}" DisplayName Quarterdeck
    WriteRegStr HKCU "${KEY}" DisplayVersion "${VERSION}"
    WriteRegStr HKCU "${KEY}" DisplayIcon "$INSTDIR\bin\quarterdeck.exe"
    WriteRegStr HKCU "${KEY}" InstallLocation $INSTDIR
    WriteRegStr HKCU "${KEY}" UninstallString '"$INSTDIR\uninstall-quarterdeck.exe"'
    AllowSkipFiles off
    File /r "${TREE}/*"
    SetOutPath $PROFILE ; the console's working directory
    CreateShortcut "$SMPROGRAMS\Quarterdeck.lnk" "$INSTDIR\bin\quarterdeck.exe"
    !insertmacro ChangePath + Add
SectionEnd

; It deletes only what it installed, because the directory may hold the user's files.
Section Uninstall
    !insertmacro RequireNoRunningProgram
    !include "${REMOVALS}"
    Delete "$SMPROGRAMS\Quarterdeck.lnk"
    !insertmacro ChangePath - Remove
    DeleteRegKey HKCU "${KEY}"
    Delete "$INSTDIR\uninstall-quarterdeck.exe"
    RMDir $INSTDIR
SectionEnd
