using System.Globalization;

namespace ClusterMonitor.Fuzz.Tests;

/// <summary>Command-line entry point for long fuzzing runs.</summary>
internal static class FuzzRunner
{
    private const int MaxSavedInputs = 20;

    public static int Run(string[] args, IReadOnlyList<IFuzzTarget> targets)
    {
        var names = targets.Select(r => r.Name).ToList();
        var count = long.Parse(GetOption(args, "--count") ?? "100000", CultureInfo.InvariantCulture);
        var seed = int.Parse(GetOption(args, "--seed") ?? "1", CultureInfo.InvariantCulture);
        var failureCount = 0;
        foreach (var target in targets.Where(r => !names.Exists(args.Contains) || args.Contains(r.Name)))
        {
            var directory = GetOption(args, "--corpus") is { } root ? Path.Combine(root, target.Name) : null;
            var fuzzer = new Fuzzer(target, seed);
            try
            {
                fuzzer.Run(LoadCorpus(directory), count);
                Console.WriteLine(
                    $"{target.Name}: {fuzzer.ExecutionCount} inputs, {fuzzer.Outcomes.Count} distinct outcomes, no failures");
            }
            catch (FuzzFailureException e)
            {
                failureCount++;
                Console.WriteLine($"Failed after {fuzzer.ExecutionCount} inputs: {e.Message}");
                SaveToCorpus(directory, [e.Input]);
            }

            SaveToCorpus(directory, fuzzer.Outcomes.Values.Take(MaxSavedInputs));
        }

        return failureCount == 0 ? 0 : 1;
    }

    public static IEnumerable<byte[]> LoadCorpus(string? directory) =>
        directory is not null && Directory.Exists(directory)
            ? Directory.EnumerateFiles(directory, "*.bin").Order(StringComparer.Ordinal).Select(File.ReadAllBytes)
            : [];

    private static void SaveToCorpus(string? directory, IEnumerable<byte[]> inputs)
    {
        if (directory is null)
        {
            return;
        }

        Directory.CreateDirectory(directory);
        foreach (var input in inputs)
        {
            var name = Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(input))[..12];
            File.WriteAllBytes(Path.Combine(directory, name + ".bin"), input);
        }
    }

    private static string? GetOption(string[] args, string name) =>
        Array.IndexOf(args, name) is >= 0 and var index && index + 1 < args.Length ? args[index + 1] : null;
}
