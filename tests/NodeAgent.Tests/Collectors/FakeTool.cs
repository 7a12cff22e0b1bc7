namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Installs shell scripts in place of system tools in a test's root file system.</summary>
internal static class FakeTool
{
    public static void Install(KernelTree tree, string path, string script) =>
        File.SetUnixFileMode(Path.Combine(tree.WithFile(path, $"#!/bin/sh\n{script}\n").Root, path), FileModes.OwnerFolder);
}
