using ClusterMonitor.Seed.Alerts;

namespace ClusterMonitor.Seed.Checks.Definitions;

/// <summary>Loads the user's checks file. The file is optional and can be created or deleted at runtime.</summary>
/// <param name="environment">Resolves <c>${?…}</c> substitutions, which are used for secrets.</param>
internal sealed class ChecksFile(string path, Func<string, string?> environment)
{
    private const int MaxLinesPerCheck = 100;

    private readonly FileChangeDetector _changeDetector = new(path);

    /// <summary>Returns the reloaded checks, or null if the file has not changed since the last call.</summary>
    /// <exception cref="HoconException">The file is invalid. Thrown once per change.</exception>
    public IReadOnlyList<Check>? ReloadIfChanged()
    {
        return !_changeDetector.HasChanged() ? null
            : _changeDetector.Exists ? Read()
            : [];
    }

    /// <summary>Resets change detection so that the next call reloads the checks.</summary>
    public void Reset() => _changeDetector.Reset();

    /// <summary>
    /// Removes a check by deleting its lines, provided that no other check is affected. A check that shares a line with another check or
    /// comes from an included file is set to null at the end of the file instead.
    /// </summary>
    /// <param name="otherNames">The names of the other checks in the file.</param>
    /// <returns>False if the check was not found.</returns>
    public static bool Remove(string path, string name, Func<string, string?> environment, out IReadOnlyList<string> otherNames)
    {
        IEnumerable<KeyValuePair<string, HoconValue>> ReadFields(string file) =>
            HoconFile.Read(file, environment).Fields.Where(f => f.Value is not HoconScalar { IsNull: true });

        static HashSet<string> Serialize(IEnumerable<KeyValuePair<string, HoconValue>> fields) =>
            [.. fields.Select(f => $"{f.Key} = {f.Value.ToHocon()}")];

        var fields = ReadFields(path).ToList();
        otherNames = [.. fields.Select(f => f.Key).Where(k => k != name)];
        if (fields.Find(f => f.Key == name).Value is not { } removed)
        {
            return false;
        }

        var remaining = Serialize(fields.Where(f => f.Key != name));
        for (var lineCount = 1; lineCount <= MaxLinesPerCheck; lineCount++)
        {
            try
            {
                return ConfigFileEditor.RemoveLines(
                    path, removed.Origin.Line, lineCount, file => Serialize(ReadFields(file)).SetEquals(remaining)
                        ? true
                        : throw new HoconException(removed.Origin, "the removal would affect other checks"));
            }
            catch (HoconException)
            {
                // The check spans more lines, so retry with a larger range.
            }
        }

        return ConfigFileEditor.Append(
            path, "", $"{HoconPath.Render([name])} = null\n", file => Serialize(ReadFields(file)).SetEquals(remaining));
    }

    public IReadOnlyList<Check> Read() => CheckReader.Read(HoconFile.Read(path, environment));
}
