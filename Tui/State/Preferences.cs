using ClusterMonitor.Tui.Fleet;
using Hocon;

namespace ClusterMonitor.Tui.State;

internal sealed record Preferences
{
    /// <summary>The theme name, or an empty string to use the configured theme.</summary>
    public string Theme { get; init; } = "";

    /// <summary>The <see cref="NodeColumn.Key"/> of the column by which nodes are sorted.</summary>
    public string Sort { get; init; } = NodeColumn.State.Key;

    public bool Descending { get; init; }

    public string Filter { get; init; } = "";

    /// <summary>The <see cref="ChartRange.Name"/> of the chart time range.</summary>
    public string Zoom { get; init; } = ChartRange.All[ChartRange.DefaultIndex].Name;

    /// <summary>
    /// The <see cref="NodeColumn.Key"/> of each node list column in display order, one per line. An empty string selects the default
    /// columns.
    /// </summary>
    public string Columns { get; init; } = string.Join('\n', NodeColumn.DefaultColumns.Select(c => c.Key));

    /// <summary>Reads stored preferences. Unknown values written by a newer version are ignored when the preferences are applied.</summary>
    public static Preferences Read(HoconObject config)
    {
        return new Preferences
        {
            Theme = GetString("theme", ""),
            Sort = GetString("sort", NodeColumn.State.Key),
            Descending = GetString("descending", "off") == "on",
            Filter = GetString("filter", ""),
            Zoom = GetString("zoom", ChartRange.All[ChartRange.DefaultIndex].Name),
            Columns = config.TryGet("columns", out var columns) && columns is HoconArray list
                ? string.Join('\n', list.Items.OfType<HoconScalar>().Select(c => c.Text))
                : new Preferences().Columns,
        };

        string GetString(string key, string defaultValue) =>
            config.TryGet(key, out var value) && value is HoconScalar scalar ? scalar.Text : defaultValue;
    }

    public string ToHocon()
    {
        var origin = new HoconOrigin("preferences", 0, 0);
        return new HoconObject(
            [
                new("theme", CreateScalar(Theme)), new("sort", CreateScalar(Sort)),
                new("descending", CreateScalar(Descending ? "on" : "off")),
                new("filter", CreateScalar(Filter)), new("zoom", CreateScalar(Zoom)),
                new("columns", new HoconArray([.. Columns.Split('\n').Select(CreateScalar)], origin)),
            ],
            origin).ToHocon();

        HoconScalar CreateScalar(string text) => new(text, quoted: true, origin);
    }
}

/// <summary>Persists preferences between sessions in a per-user file that only the dashboard writes.</summary>
internal sealed class PreferencesFile(string path)
{
    private string _savedText = "";
    private Task _writeTask = Task.CompletedTask;

    /// <summary>
    /// Locates the file according to the XDG Base Directory Specification. Returns null if the user has no home directory.
    /// </summary>
    public static PreferencesFile? Locate(Func<string, string?> getEnvironmentVariable) =>
        UserStateFolder.Locate(getEnvironmentVariable) is { } state
            ? new PreferencesFile(Path.Combine(state.Path, "dashboard.conf"))
            : null;

    /// <param name="errorMessage">The error message if the file cannot be read, or an empty string on success.</param>
    public Preferences Read(out string errorMessage)
    {
        errorMessage = "";
        try
        {
            using var rootAccess = ServiceAccountScope.AccessAsRoot(path);
            var preferences = File.Exists(path) ? Preferences.Read(HoconFile.Read(path, static _ => null)) : new Preferences();
            _savedText = preferences.ToHocon();
            return preferences;
        }
        catch (HoconException e)
        {
            errorMessage = $"failed to load preferences: {e.Message}";
            return new Preferences();
        }
    }

    /// <summary>Writes the preferences on a background thread if they have changed.</summary>
    /// <returns>The error from the previous write, or an empty string if that write succeeded.</returns>
    public string Save(Preferences preferences)
    {
        if (!_writeTask.IsCompleted)
        {
            return "";
        }

        var errorMessage = _writeTask.Exception?.InnerException is { } error ? $"failed to save preferences: {error.Message}" : "";
        _writeTask = Task.CompletedTask;
        var text = preferences.ToHocon();
        if (text != _savedText)
        {
            _savedText = text;
            _writeTask = Task.Run(() =>
            {
                using var rootAccess = ServiceAccountScope.AccessAsRoot(path);
                FileModes.CreateFolder(Path.GetDirectoryName(path)!, FileModes.OwnerFolder);
                FileModes.WriteAtomically(
                    path, System.Text.Encoding.UTF8.GetBytes("# Written by the dashboard.\n" + text), FileModes.OwnerFile);
            });
        }

        return errorMessage;
    }

    /// <summary>Returns a task that completes when the pending write has succeeded or failed.</summary>
    public Task FlushAsync() =>
        _writeTask.ContinueWith(
            static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
}
