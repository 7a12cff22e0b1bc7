@"%~dp0NodeAgent.exe" --unified-cli %*
