namespace ClusterMonitor.Hosting.Manual;

/// <summary>
/// Generates shell completion scripts. They contain the commands and options, and start the program only to ask the seed for names.
/// </summary>
internal static class CompletionScriptGenerator
{
    private const string Function = $"_{CliProgram.Name}";

    public static readonly string[] Shells = ["bash", "zsh", "fish"];

    /// <summary>The typed options that select the seed, which is asked for the names.</summary>
    private static readonly string[] ConnectionOptions = ["--seed", "--data", "--config"];

    public static string Generate(string shell, IReadOnlyList<CommandHelp> commands) => shell switch
    {
        "bash" => GenerateBash(commands),
        "zsh" => GenerateZsh(commands),
        _ => GenerateFish(commands),
    };

    private static string GenerateBash(IReadOnlyList<CommandHelp> commands)
    {
        var script = new StringBuilder();
        script.Append($$"""
            {{Function}}() {
                local at='' option='' first='' count=0 word previous='' commands='' options='' choices='' source=''
                local -a typed=() connection=()
                # COMP_WORDS is also split at "=" and ":".
                for word in "${COMP_WORDS[@]:0:COMP_CWORD+1}"; do
                    if [[ $word == [=:] || $previous == [=:] ]]; then typed[${#typed[@]}-1]+=$word; else typed+=("$word"); fi
                    previous=$word
                done
                local current=${typed[${#typed[@]}-1]}
                COMPREPLY=()
                for word in "${typed[@]:1:${#typed[@]}-2}"; do
            {{GenerateWordParser(commands, "compopt -o default; return")}}
                done
                if [[ $current == -*=* ]]; then
                    option=${current%%=*} current=${current#*=}
                elif [[ $current == -* ]]; then
                    option=''
                fi
                case "$at" in

            """);
        foreach (var command in commands)
        {
            var words = command.Subcommands.Select(c => c.Name);
            script.Append($"        {ShellQuoting.Quote(GetCommandKey(command))}) commands={ShellQuoting.Quote(string.Join(' ', words))}"
                + $" options={ShellQuoting.Quote(string.Join(' ', command.Options.Select(o => o.Name)))} ;;\n");
        }

        // Names come from other hosts, so they must not pass through the expansions of compgen.
        script.Append($$"""
                esac
                if [[ -z $option && $current == -* ]]; then
                    choices=$options
                elif [[ -z $option && $count == 0 && -n $commands ]]; then
                    choices=$commands
                else
            {{GenerateValueLookup(commands)}}
                fi
                if [[ $source == {{CompletionSource.Files}} ]]; then
                    compopt -o default
                elif [[ -n $source ]]; then
                    while IFS= read -r word; do
                        printf -v word %q "$word"
                        if [[ $word == "$current"* ]]; then COMPREPLY+=("$word"); fi
                    done < <("${typed[0]}" {{CompletionSource.CommandName}} "$source" "${connection[@]}" 2>/dev/null)
                else
                    COMPREPLY=($(compgen -W "$choices" -- "$current"))
                fi
            }
            complete -F {{Function}} {{CliProgram.Name}}

            """);
        return script.ToString();
    }

    private static string GenerateZsh(IReadOnlyList<CommandHelp> commands)
    {
        var script = new StringBuilder();

        // "commands" and "options" are special parameters in zsh.
        script.Append($$"""
            #compdef {{CliProgram.Name}}
            {{Function}}() {
                local at='' option='' first='' count=0 word choices='' source=''
                local -a verbs flags connection
                for word in "${(@)words[2,CURRENT-1]}"; do
            {{GenerateWordParser(commands, "_files; return")}}
                done
                if [[ $PREFIX == -*=* ]]; then
                    option=${PREFIX%%=*}
                    compset -P 1 '*='
                elif [[ $PREFIX == -* ]]; then
                    option=''
                fi
                case "$at" in

            """);
        foreach (var command in commands)
        {
            var words = command.Subcommands.Select(c => $"{c.Name}:{c.Description}");
            var options = command.Options.Select(o => $"{o.Name}:{o.Description}");
            script.Append($"        {ShellQuoting.Quote(GetCommandKey(command))})\n"
                + $"            verbs=({string.Join(' ', words.Select(ShellQuoting.Quote))})\n"
                + $"            flags=({string.Join(' ', options.Select(ShellQuoting.Quote))}) ;;\n");
        }

        script.Append($$"""
                esac
                if [[ -z $option && $PREFIX == -* ]]; then
                    _describe option flags
                    return
                elif [[ -z $option && $count == 0 ]] && (( $#verbs )); then
                    _describe command verbs
                    return
                else
            {{GenerateValueLookup(commands)}}
                fi
                if [[ $source == {{CompletionSource.Files}} ]]; then
                    _files
                elif [[ -n $source ]]; then
                    compadd -- ${(f)"$($words[1] {{CompletionSource.CommandName}} $source $connection 2>/dev/null)"}
                else
                    compadd -- ${=choices}
                fi
            }
            # The script is either autoloaded from fpath or sourced.
            if [[ ${zsh_eval_context[-1]} == loadautofunc ]]; then
                {{Function}} "$@"
            else
                compdef {{Function}} {{CliProgram.Name}}
            fi

            """);
        return script.ToString();
    }

    private static string GenerateFish(IReadOnlyList<CommandHelp> commands)
    {
        var script = new StringBuilder();
        script.Append($$"""
            # Prints the command key, the number of its arguments that have been typed, the first of them, and the connection options.
            function {{Function}}_parse
                set -l at ''
                set -l option ''
                set -l operands
                set -l connection
                for word in (commandline -opc)[2..-1]
                    if test -n "$option"
                        contains -- $option {{string.Join(' ', ConnectionOptions)}}; and set -a connection $option $word
                        set option ''
                    else if contains -- $word {{string.Join(' ', GetOptionsWithValues(commands))}}
                        set option $word
                    else if string match -q -- '-*' $word
                        contains -- (string split -m 1 -f 1 = -- $word) {{string.Join(' ', ConnectionOptions)}}; and set -a connection $word
                    else if contains -- "$at $word" {{JoinCommandKeys(commands, " ")}}
                        set at "$at $word"
                    else
                        set -a operands $word
                    end
                end
                printf '%s\n' "$at" (count $operands) "$operands[1]" $connection
            end

            # Succeeds if the given command is being typed. Further arguments are a comparison for the number of typed arguments.
            function {{Function}}
                # One completion evaluates hundreds of conditions, so the line is parsed only when it has changed.
                set -l line (commandline -opc)
                if test "$line" != "${{Function}}_line"
                    set -g {{Function}}_line "$line"
                    set -g {{Function}}_parsed ({{Function}}_parse)
                end
                set -l parsed ${{Function}}_parsed
                test "$parsed[1]" = "$argv[1]"; or return
                test (count $argv) = 1; or test $parsed[2] $argv[2..3]
            end

            function {{Function}}_names -a source
                set -l parsed ({{Function}}_parse)
                set -l program (commandline -opc)[1]
                test $source = {{CompletionSource.FirstArgument}}; and set source $parsed[3]
                $program {{CompletionSource.CommandName}} $source $parsed[4..-1] 2>/dev/null
            end

            """);
        script.Append($"complete -c {CliProgram.Name} -f\n");
        script.Append($"complete -c {CliProgram.Name} -n 'contains -- -- (commandline -opc)' -F\n");
        foreach (var command in commands)
        {
            var condition = $"{Function} {ShellQuoting.Quote(GetCommandKey(command))}";
            foreach (var subcommand in command.Subcommands)
            {
                var description = QuoteForFish(subcommand.Description);
                script.Append($"complete -c {CliProgram.Name} -n \"{condition}\" -a {subcommand.Name} -d {description}\n");
            }

            foreach (var (index, argument) in command.Arguments.Index())
            {
                var comparison = argument.IsRepeatable ? "-ge" : "-eq";
                var values = FormatValues(command, argument);
                script.Append($"complete -c {CliProgram.Name} -n \"{condition} {comparison} {index}\"{values}\n");
            }

            foreach (var option in command.Options)
            {
                var kind = option.Name.StartsWith("--", StringComparison.Ordinal) ? "-l" : "-s";
                var value = option.ValueName is null ? "" : $" -r{FormatValues(command, option)}";
                script.Append($"complete -c {CliProgram.Name} -n \"{condition}\" {kind} {option.Name.TrimStart('-')}{value}"
                    + $" -d {QuoteForFish(option.Description)}\n");
            }
        }

        return script.ToString();

        string FormatValues(CommandHelp command, ParameterHelp parameter) => FindSource(commands, command, parameter) switch
        {
            CompletionSource.Files => " -F",
            { } source => $" -f -a '({Function}_names {source})'",
            null => parameter.Choices.Length > 0 ? $" -f -a {QuoteForFish(parameter.Choices)}" : " -f",
        };
    }

    /// <summary>Only a program with the client commands can ask the seed for names.</summary>
    private static string? FindSource(IReadOnlyList<CommandHelp> commands, CommandHelp command, ParameterHelp parameter)
    {
        if (parameter.Choices.Length > 0)
        {
            return null;
        }

        var source = parameter.Name.StartsWith('-')
            ? CompletionSource.FindForOption(parameter)
            : CompletionSource.FindForArgument(command.Path, parameter.Name);
        return source == CompletionSource.Files || commands[0].Subcommands.Any(subcommand => subcommand.Name == "node") ? source : null;
    }

    /// <summary>
    /// Returns the bash and zsh code that processes one typed word. It sets <c>at</c> to the command key, <c>option</c> to the option that
    /// expects a value, <c>count</c> to the number of positional arguments, and <c>first</c> to the first of them.
    /// </summary>
    /// <param name="completeFiles">The code that completes file names and returns. It runs after <c>--</c>.</param>
    private static string GenerateWordParser(IReadOnlyList<CommandHelp> commands, string completeFiles) => $"""
                case "$word" in
                    --) {completeFiles} ;;
                    {string.Join(" | ", GetOptionsWithValues(commands))}) option=$word; continue ;;
                    {string.Join(" | ", ConnectionOptions.Select(option => $"{option}=*"))}) connection+=("$word"); option=''; continue ;;
                    -*) option=''; continue ;;
                esac
                case "$option" in
                    {string.Join(" | ", ConnectionOptions)}) connection+=("$option" "$word") ;;
                esac
                if [[ -n $option ]]; then option=''; continue; fi
                case "$at $word" in
                    {JoinCommandKeys(commands, " | ")}) at="$at $word" ;;
                    *) if (( count++ == 0 )); then first=$word; fi ;;
                esac
        """;

    /// <summary>Returns the bash and zsh code that sets <c>choices</c> or <c>source</c> for the current option or argument.</summary>
    private static string GenerateValueLookup(IReadOnlyList<CommandHelp> commands)
    {
        var options =
            from command in commands
            from option in command.Options
            select (Pattern: ShellQuoting.Quote($"{GetCommandKey(command)} {option.Name}"), Code: GetAssignment(command, option));

        // A repeatable argument is the last one, so its pattern applies only if those of the earlier arguments do not.
        var arguments =
            from command in commands
            from argument in command.Arguments.Index()
            let position = argument.Item.IsRepeatable ? "[0-9]*" : $"{argument.Index}"
            select $"{ShellQuoting.Quote($"{GetCommandKey(command)} ")}{position}) {GetAssignment(command, argument.Item)} ;;";
        var branches = options.Where(option => option.Code.Length > 0)
            .GroupBy(option => option.Code, (code, group) => $"{string.Join(" | ", group.Select(option => option.Pattern))}) {code} ;;")
            .Concat(arguments);
        var body = string.Concat(branches.Select(branch => $"            {branch}\n"));
        return $"        case \"$at ${{option:-$count}}\" in\n{body}        esac";

        string GetAssignment(CommandHelp command, ParameterHelp parameter) => FindSource(commands, command, parameter) switch
        {
            CompletionSource.FirstArgument => "source=$first",
            { } source => $"source={source}",
            null => parameter.Choices.Length > 0 ? $"choices={ShellQuoting.Quote(parameter.Choices)}" : "",
        };
    }

    /// <summary>
    /// Returns the key that identifies a command in the completion scripts. Each subcommand name in the key is preceded by a space.
    /// </summary>
    private static string GetCommandKey(CommandHelp command) => command.Path.Length == 0 ? "" : " " + command.Path;

    private static string JoinCommandKeys(IReadOnlyList<CommandHelp> commands, string separator) =>
        string.Join(separator, commands.Skip(1).Select(c => ShellQuoting.Quote(GetCommandKey(c))));

    private static IEnumerable<string> GetOptionsWithValues(IReadOnlyList<CommandHelp> commands) =>
        commands.SelectMany(c => c.Options).Where(o => o.ValueName is not null).Select(o => o.Name).Distinct();

    private static string QuoteForFish(string text) =>
        $"'{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "\\'", StringComparison.Ordinal)}'";
}
