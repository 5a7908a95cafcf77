@echo off
rem Runs dlab in the editor's terminal. The extension sets DISTRIBUTED_LAB_NODE to the editor's own Node.
setlocal
if not defined DISTRIBUTED_LAB_NODE set "DISTRIBUTED_LAB_NODE=node"
set "ELECTRON_RUN_AS_NODE=1"
"%DISTRIBUTED_LAB_NODE%" "%~dp0..\dlab.mjs" %*
exit /b %errorlevel%
