@echo off
setlocal
rem Without this variable, the program would start an agent if no command is given.
set "CLUSTERMONITOR_LAUNCHER=clustermonitor"
"%~dp0NodeAgent.exe" %*
exit /b %errorlevel%
