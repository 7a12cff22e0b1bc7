namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Shell scripts that replace the programs of a test's machine.</summary>
internal static class FakeTool
{
    public static void Install(KernelTree tree, string path, string script) =>
        File.SetUnixFileMode(Path.Combine(tree.With(path, $"#!/bin/sh\n{script}\n").Root, path), FileModes.OwnerFolder);
}
