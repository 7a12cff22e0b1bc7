@echo off
rem Runs the clustermonitor command from this clone on Windows, and first builds it if a source file has changed.
rem Requires the .NET 11 SDK. The cm_ prefix avoids overwriting variables that a job's command inherits.
setlocal
set "cm_output=%~dp0Seed\bin\Release\net11.0"

dotnet --list-sdks >nul 2>nul
if %errorlevel% neq 0 goto no_sdk
if not exist "%cm_output%\.built" goto build
dotnet "%cm_output%\Seed.dll" --check-build <nul
if %errorlevel% equ 0 goto run

:build
echo clustermonitor: building, which can take a few minutes the first time 1>&2
if not exist "%cm_output%" mkdir "%cm_output%"
rem Taken before the build, so that a file saved during the build triggers another one.
echo.>"%cm_output%\.building"
dotnet build "%~dp0Seed" -c Release --nologo -v quiet --disable-build-servers <nul 1>&2
if %errorlevel% neq 0 goto failed
move /y "%cm_output%\.building" "%cm_output%\.built" >nul

:run
rem Makes the dashboard the default command, and is used in hints. PowerShell does not search the current directory.
set "CLUSTERMONITOR_LAUNCHER=%~f0"
if /i "%CD%\"=="%~dp0" set "CLUSTERMONITOR_LAUNCHER=.\clustermonitor"
dotnet "%cm_output%\Seed.dll" %*
exit /b %errorlevel%

:no_sdk
echo clustermonitor: dotnet not found; install the .NET 11 SDK from https://dotnet.microsoft.com/download 1>&2
exit /b 1

:failed
echo clustermonitor: the build failed 1>&2
exit /b 1
