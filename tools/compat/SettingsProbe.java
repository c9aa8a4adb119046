import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.catalina.Context;
import org.apache.catalina.startup.Tomcat;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/**
 * Tries sample values on every attribute of the Manager element and every Spring property of the jars on the class path. It prints which
 * values a setting accepts, which shows its type and range, and what each changes from and to, which shows its default and unit:
 *
 * <pre>fact Manager attribute timeout="100" changes PT5S to PT0.1S</pre>
 *
 * <p>The facts name no fields, so fields may be renamed. The classes and methods that are named here must be found in every release.
 */
final class SettingsProbe {
    private static final List<String> SAMPLES = List.of("true", "false", "0", "1", "100", "30000", "3600000", "100000000", "250ms", "30s",
            "shop", "java.**;!*", ".*\\.css", "skip", "fail", "quarantine", "invalidate", "auto", "all", "none");
    /** The steps from a client to its cluster, and from there to the cluster's configuration. */
    private static final int CLIENT_DEPTH = 2;

    private final String node;
    private final String keyFile;
    private final String key;
    private final List<String> samples = new ArrayList<>(SAMPLES);

    /** Reads settings as a jar does, and returns the resulting state by field. */
    private interface Reader {
        Map<String, String> read(Map<String, String> settings) throws Exception;
    }

    private SettingsProbe(String node, String keyFile) throws Exception {
        this.node = node;
        this.keyFile = keyFile;
        key = Files.readString(Path.of(keyFile)).strip();
        samples.addAll(List.of(keyFile, key));
        for (Object level : Class.forName("io.github.sessnode.Durability").getEnumConstants()) {
            samples.add(level.toString().toLowerCase(Locale.ROOT));
        }
    }

    /** Takes the address of a node, which need not answer, and a file with an application key. */
    public static void main(String[] args) throws Exception {
        SettingsProbe probe = new SettingsProbe(args[0], args[1]);
        probe.tomcat();
        probe.spring();
    }

    private void tomcat() throws Exception {
        Tomcat tomcat = new Tomcat();
        tomcat.setBaseDir(".");
        Context context = tomcat.addContext("", null);
        Class<?> type = Class.forName("io.github.sessnode.tomcat.Settings");
        var constructor = type.getDeclaredConstructor(Map.class, Context.class);
        constructor.setAccessible(true);
        Field names = type.getDeclaredField("NAMES");
        names.setAccessible(true);
        for (Object name : (Iterable<?>) names.get(null)) {
            probe("Manager attribute ", (String) name, "keyFile", settings -> state(constructor.newInstance(settings, context), "connect"));
        }
    }

    private void spring() throws Exception {
        Class<?> type = Class.forName("io.github.sessnode.spring.SessnodeProperties");
        Method of = type.getDeclaredMethod("of", Environment.class);
        of.setAccessible(true);
        for (var component : type.getRecordComponents()) {
            String name = component.getName().replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT);
            probe("Spring property sessnode.", name, "key-file", settings -> {
                Map<String, Object> properties = new HashMap<>();
                settings.forEach((setting, value) -> properties.put("sessnode." + setting, value));
                StandardEnvironment environment = new StandardEnvironment();
                environment.getPropertySources().addFirst(new MapPropertySource("probe", properties));
                return state(of.invoke(null, environment), "build");
            });
        }
    }

    private void probe(String kind, String name, String keyFileSetting, Reader reader) throws Exception {
        Map<String, String> settings = new HashMap<>(Map.of("nodes", node));
        if (name.startsWith("accept")) { // a second key needs a first one
            settings.put(keyFileSetting, keyFile);
        }
        Map<String, String> before = reader.read(settings);
        boolean acceptsAny = false;
        // The other samples would be host names, which a client dials.
        for (String sample : name.equals("nodes") ? List.of(node) : samples) {
            settings.put(name, sample);
            Map<String, String> after;
            try {
                after = reader.read(settings);
            } catch (InvocationTargetException refused) {
                continue;
            }
            acceptsAny = true;
            String setting = kind + name + "=\"" + sample + "\"";
            print(setting + " is accepted");
            before.forEach((field, was) -> {
                if (!was.equals(after.get(field))) {
                    print(setting + " changes " + was + " to " + after.get(field));
                }
            });
        }
        if (!acceptsAny) {
            throw new IllegalStateException(kind + name + " accepts no sample: add one to SAMPLES");
        }
    }

    private void print(String fact) {
        System.out.println("fact " + fact.replace(key, "KEY"));
    }

    /** Returns the plain values in the settings, and those that reach the client which the named method makes of them. */
    private static Map<String, String> state(Object settings, String makeClient) throws Exception {
        Map<String, String> state = new TreeMap<>();
        fields(settings).forEach((name, value) -> {
            if (value == null || value instanceof String || value instanceof Number || value instanceof Boolean || value instanceof Enum
                    || value instanceof Duration || value instanceof Pattern) {
                state.put(name, String.valueOf(value));
            }
        });
        Method make = settings.getClass().getDeclaredMethod(makeClient);
        make.setAccessible(true);
        try (AutoCloseable client = (AutoCloseable) make.invoke(settings)) {
            state.put("client.application()", (String) client.getClass().getMethod("application").invoke(client));
            addClientState(state, "client", client, CLIENT_DEPTH);
        }
        return state;
    }

    /** Adds only durations and enums, such as the timeout and the durability. A client's numbers and strings are its own business. */
    private static void addClientState(Map<String, String> state, String path, Object value, int depth) throws IllegalAccessException {
        if (value instanceof Duration || value instanceof Enum) {
            state.put(path, value.toString());
        } else if (depth >= 0 && value != null && value.getClass().getName().startsWith("io.github.sessnode.")) {
            for (var field : fields(value).entrySet()) {
                addClientState(state, path + "." + field.getKey(), field.getValue(), depth - 1);
            }
        }
    }

    /** Returns the final instance fields of an object by name. */
    private static Map<String, Object> fields(Object object) throws IllegalAccessException {
        Map<String, Object> values = new TreeMap<>();
        for (Field field : object.getClass().getDeclaredFields()) {
            if (Modifier.isFinal(field.getModifiers()) && !Modifier.isStatic(field.getModifiers())) {
                field.setAccessible(true);
                values.put(field.getName(), field.get(object));
            }
        }
        return values;
    }
}
