using ClusterMonitor.Seed.Alerts;

namespace ClusterMonitor.Seed.Checks.Reading;

/// <summary>The operator's file of checks. It need not exist, and may come and go.</summary>
/// <param name="environment">For <c>${?…}</c>, where secrets come from.</param>
internal sealed class ChecksFile(string path, Func<string, string?> environment)
{
    private const int MostLinesOfCheck = 100;

    private readonly FileChangeDetector _file = new(path);

    /// <summary>The checks if they are other ones than at the last look; null: nothing has changed.</summary>
    /// <exception cref="HoconException">The file is broken: file, line, column, key. Said once for each change.</exception>
    public IReadOnlyList<Check>? Changed()
    {
        return !_file.HasChanged() ? null
            : _file.Exists ? Read()
            : [];
    }

    /// <summary>The reader starts over and has no checks: the next look finds them changed.</summary>
    public void Anew() => _file.Anew();

    /// <summary>
    /// Removes a check. Its lines are cut out if the rest then means what it meant before; a check that shares a line with others, or comes
    /// from an included file, is set to null at the end.
    /// </summary>
    /// <returns>False: the file has only the <paramref name="others"/>.</returns>
    public static bool Remove(string path, string name, Func<string, string?> environment, out IReadOnlyList<string> others)
    {
        IEnumerable<KeyValuePair<string, HoconValue>> FieldsOf(string file) =>
            HoconFile.Read(file, environment).Fields.Where(f => f.Value is not HoconScalar { IsNull: true });

        static HashSet<string> Texts(IEnumerable<KeyValuePair<string, HoconValue>> fields) =>
            [.. fields.Select(f => $"{f.Key} = {f.Value.ToHocon()}")];

        var fields = FieldsOf(path).ToList();
        others = [.. fields.Select(f => f.Key).Where(k => k != name)];
        if (fields.Find(f => f.Key == name).Value is not { } removed)
        {
            return false;
        }

        var rest = Texts(fields.Where(f => f.Key != name));
        for (var lines = 1; lines <= MostLinesOfCheck; lines++)
        {
            try
            {
                return ConfigFileEditor.Remove(path, removed.Origin.Line, lines, file => Texts(FieldsOf(file)).SetEquals(rest)
                    ? true
                    : throw new HoconException(removed.Origin, "something else would change"));
            }
            catch (HoconException)
            {
                // The check has more lines.
            }
        }

        return ConfigFileEditor.Add(path, "", $"{HoconPath.Render([name])} = null\n", file => Texts(FieldsOf(file)).SetEquals(rest));
    }

    public IReadOnlyList<Check> Read() => CheckReader.Read(HoconFile.Read(path, environment));
}
