namespace ClusterMonitor.EndToEnd.Harness;

/// <summary>
/// Locates the programs under test. By default, the regular build outputs are used. If <c>E2E_PROGRAMS</c> is set, its Seed, NodeAgent and
/// Tui subdirectories take precedence where they exist, and may contain either a DLL or an executable. This allows the suite to test a
/// program that was published with different options.
/// </summary>
internal static class Programs
{
    public static string Seed { get; } = Find("Seed");

    public static string NodeAgent { get; } = Find("NodeAgent");

    public static string Tui { get; } = Find("Tui");

    public static string CommandHost { get; } = Find("CommandHost", "tests");

    /// <summary>Returns the command line that starts a program, prefixed with the dotnet host for a DLL.</summary>
    public static string[] GetCommand(string program) =>
        program.EndsWith(".dll", StringComparison.Ordinal) ? [RunningProgram.DotnetHostPath, program] : [program];

    public static string Find(string name, string parentDirectory = "")
    {
        if (Environment.GetEnvironmentVariable("E2E_PROGRAMS") is { Length: > 0 } published && Path.Combine(published, name) is var folder
            && Directory.Exists(folder))
        {
            return new[] { name + ".dll", name }.Select(n => Path.Combine(folder, n)).FirstOrDefault(File.Exists)
                ?? throw new FileNotFoundException($"{name} not found in {folder}; publish it first");
        }

        var file = Path.Combine(GetOutputDirectory(name, parentDirectory), name + ".dll");
        return File.Exists(file) ? file : throw new FileNotFoundException($"{file} not found; build {name} first", file);
    }

    private static string GetOutputDirectory(string name, string parentDirectory)
    {
        // The base directory is tests/EndToEnd/bin/Release/net11.0, or bin/EndToEnd/release with the artifacts output layout.
        var testOutput = new DirectoryInfo(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar));
        if (testOutput.Parent!.Name == "EndToEnd")
        {
            return Path.Combine(testOutput.Parent.Parent!.FullName, name, testOutput.Name);
        }

        return Path.Combine(RepositoryPaths.Root, parentDirectory, name, "bin", testOutput.Parent.Name, testOutput.Name);
    }
}
