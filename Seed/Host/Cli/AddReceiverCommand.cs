using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Tui.Commands.Entries;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>
/// Implements <c>Seed notify add TYPE</c>. Prompts for settings not given as options, sends a test notification, and adds the receiver to
/// the rules file. Secrets are saved in separate files in the same directory.
/// </summary>
internal sealed class AddReceiverCommand
{
    private readonly CommandInvocation _run;
    private readonly string _type;
    private readonly string _name;
    private readonly ChannelDependencies _dependencies;
    private readonly Dictionary<string, string> _secrets = new(StringComparer.Ordinal);
    private readonly List<(FieldDefinition Field, string Value)> _fieldValues = [];

    private AddReceiverCommand(CommandInvocation run, string type, string name)
    {
        _run = run;
        _type = type;
        _name = name;

        // Entered secrets stay in memory until the test notification has been delivered.
        _dependencies = new ChannelDependencies(run.Context.Time, ResolveVariable).WithSettings(run.Settings);
    }

    public static void AddTo(ProgramCommand notify)
    {
        var add = notify.AddCommand("add", "Add a receiver to the rules file after sending a test notification");
        foreach (var type in ChannelCatalog.Types.Keys.Order(StringComparer.Ordinal))
        {
            var options = new ReceiverOptions(add, type, isStored: false);
            options.Command.SetHandler(run => RunAsync(run, options));
        }
    }

    public static Task<int> RunAsync(CommandInvocation run, ReceiverOptions options) =>
        new AddReceiverCommand(run, options.Type, options.GetName(run)).AddAsync(options);

    private async Task<int> AddAsync(ReceiverOptions options)
    {
        var writer = new RulesFileWriter(_run.GetRulesFilePath(), GetEnvironmentVariable, _dependencies, _run.ReadStoredConfig());
        writer.EnsureNameAvailable("receivers", _name);
        _fieldValues.AddRange(await options.ReadAsync(_run, TelegramChat.DiscoverIdAsync).ConfigureAwait(false));
        foreach (var (field, value) in _fieldValues.Where(entry => entry.Field.IsSecret && Secret.TryParse(entry.Value) is null))
        {
            _secrets.Add(field.Key, value);
        }

        var existingFile = _secrets.Keys.Select(GetSecretPath).FirstOrDefault(PathProbe.FileExists);
        if (existingFile is not null)
        {
            throw new UserError($"{existingFile} already exists; delete it or choose a different --name");
        }

        var receivers = new HoconObject([new(_name, BuildConfigBlock(GetSecretLabel))], CreateOrigin("type"));
        var receiver = ReceiverSet.Read(receivers, _dependencies with { UnsavedSecretLabels = [.. _secrets.Keys.Select(GetSecretLabel)] })
            .ByName[_name];
        await NotifyCommand.SendAsync(_run, receiver, _dependencies).ConfigureAwait(false);
        var rules = SaveReceiver(writer);
        var isRouted = rules.Routes.Any(route => route.Steps.Any(step => step.Receivers.Contains(_name)));
        var message =
            $"Added receiver {_name} to {_run.GetRulesFilePath()}; {(isRouted ? "it will receive alerts" : "no route uses it yet")}";
        await _run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(message)).ConfigureAwait(false);
        return ExitCodes.Success;
    }

    private RuleSet SaveReceiver(RulesFileWriter writer)
    {
        var comment = $"{_run.Context.Time.GetUtcNow():yyyy-MM-dd HH:mm'Z'}, added by `clustermonitor receiver add`";
        var secrets = _secrets.ToDictionary(s => GetSecretPath(s.Key), s => s.Value, StringComparer.Ordinal);
        return writer.Add("receivers", _name, BuildConfigBlock(key => $"file:{GetSecretPath(key)}"), comment, secrets);
    }

    /// <param name="getSecretReference">Maps a field key to the reference that replaces the entered secret.</param>
    private HoconObject BuildConfigBlock(Func<string, string> getSecretReference) => new(
        [
            new("type", new HoconScalar(_type, quoted: true, CreateOrigin("type"))),
            .. from entry in _fieldValues
            let key = entry.Field.Key
            let text = _secrets.ContainsKey(key) ? getSecretReference(key) : entry.Value
            select KeyValuePair.Create<string, HoconValue>(key, new HoconScalar(text, quoted: true, CreateOrigin(key))),
        ],
        CreateOrigin("type"));

    /// <summary>Returns the placeholder used in messages for a secret that has not been saved yet.</summary>
    private static string GetSecretLabel(string key) => $"the provided {key}";

    private string? ResolveVariable(string name) =>
        _secrets.FirstOrDefault(s => GetSecretLabel(s.Key) == name).Value ?? GetEnvironmentVariable(name);

    private string? GetEnvironmentVariable(string key) => _run.Context.Environment.GetValueOrDefault(key);

    /// <summary>Returns the path of a secret file in the directory of the rules file, for example <c>ops.token</c>.</summary>
    private string GetSecretPath(string key) =>
        Path.Combine(Path.GetDirectoryName(Path.GetFullPath(_run.GetRulesFilePath()))!, $"{_name}.{key}");

    private static HoconOrigin CreateOrigin(string key) => new($"--{key}", 0, 0);
}
